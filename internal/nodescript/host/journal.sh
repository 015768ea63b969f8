#: name alsbot-journal
# Prints the last $2 entries of the unit $1, or the last lines of the container with that name. A unit wins, unless the name ends in
# ".container". Only root and some groups may read the whole journal.
if ! command -v journalctl >/dev/null 2>&1; then
	echo "why=this system has no journalctl"
	exit 3
fi
name=$1 lines=$2
set -- env LC_ALL=C
if [ "$(id -u)" != 0 ] && sudo -n true >/dev/null 2>&1; then set -- sudo -n "$@"; fi

# A call would start a Docker that is off, and its containers with it.
if [ -S /run/docker.sock ] && systemctl -q is-active docker.service snap.docker.dockerd.service 2>/dev/null &&
	[ "$(systemctl show --value --property=LoadState -- "$name" 2>/dev/null)" != loaded ]; then
	docker=$(PATH=$PATH:/snap/bin command -v docker) socket=unix:///run/docker.sock
	# Docker also accepts the beginning of an ID, so the name is compared.
	found=$("$@" timeout 10 "$docker" -H $socket inspect --type container --format '{{.Name}}' "${name%.container}" 2>/dev/null)
	case $?$found in
	"0/${name%.container}") exec "$@" timeout 20 "$docker" -H $socket logs --timestamps --tail "$lines" "${name%.container}" 2>&1 ;;
	124)
		echo "why=Docker didn't answer in 10 s"
		exit 3
		;;
	esac
fi
exec "$@" journalctl --no-pager --lines "$lines" --unit "$name"
