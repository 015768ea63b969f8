#: name alsbot-missing-put
# Moves what unpack.sh has left in the directory $1 to its live places, and removes that directory. put.pl describes most arguments.
# volume=NAME:STACK:KEY creates a volume first. fresh=CONTAINER:ID sets aside what the image has put into a volume of a container
# that has never run. The directory beside the volume's data also says that a restore has filled it.
# shellcheck disable=SC2154,SC2046 # The parts set the variables, and the files' texts come in quotes.
. backup/parts/common.sh
. backup/parts/container.sh
stage=$1
shift
trap 'as root rm -rf --one-file-system -- "$stage"' EXIT
earlier=$(printf '%s\n' "$@" | sed -n 's/^undo=//p')
[ -n "$earlier" ] || as root test -f "$stage/whole" || fail unpack
patience=60
for word; do
	value=${word#*=}
	case $word in
	volume=*)
		labels=${value#*:}
		docker_is_on || fail volume 'Docker is off'
		# shellcheck disable=SC2086 # These are two options, or none.
		must volume run_docker volume create $([ "$labels" = : ] ||
			echo "--label=com.docker.compose.project=${labels%:*} --label=com.docker.compose.volume=${labels#*:}") "${value%%:*}"
		;;
	fresh=*)
		state_of "${value%:*}" | grep -q '^created ' || continue
		must volume run_docker volume inspect --format '{{.Mountpoint}}' "${value#*:}"
		data=$(printf '%s\n' "$said" | tail -n 1)
		must volume as root mv -T -- "$data" "${data%/*}/alsbot-replaced"
		;;
	esac
done

# alsbot would lose its own login with the files in .ssh.
as root perl -e $(cat backup/perl/walk.pl) -e $(cat backup/missing/perl/bare.pl) -e $(cat backup/missing/perl/merge.pl) \
	-e $(cat backup/missing/perl/swap.pl) -e $(cat backup/missing/perl/put.pl) \
	-- "$stage/tree" "$@" "keep=^$(printf %s "$HOME/.ssh" | sed 's,[^[:alnum:]/],.,g')\$" 2>"$temp/errors" || fail switch "$(cat "$temp/errors")"
must switch as root sync -f -- "${stage%/*}/"
