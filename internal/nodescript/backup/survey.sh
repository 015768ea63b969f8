#: name alsbot-survey
# Prints where a host has data: in database servers, in Docker's volumes and mounts, and in some directories. It changes nothing.
# An argument FOLDER:NAME names a container whose databases are wanted. The other arguments are for places.pl.
# shellcheck disable=SC2034,SC2046,SC2154,SC2317 # The parts share the variables, and call the functions.
#: as root
cd -P / || exit
name='' staging='' container_id=''
. backup/parts/container.sh

say() { printf '%s=%s\n' "$1" "$2"; }
# as USER COMMAND... has a time limit, so that a server which hangs hides no other data.
as() { if [ "$1" = root ]; then shift && timeout 8 "$@"; else (user=$1 && shift && exec timeout 5 runuser -u "$user" -- "$@"); fi; }

# describe and list print a server and its databases, in the form of look.sh.
describe() {
	say server "$kind $1 $2 0"
	[ "${1%%/*}" != docker ] || return 0
	say directory "$(printf %s "$3" | sed 's/%/%25/g; s/+/%2B/g; s/ /+/g')"
	# A server that is stopped can't be asked, but each of its databases has a folder.
	if [ "$kind" = postgresql ]; then
		set -- "$3/base" -maxdepth 1 -name '[0-9][0-9][0-9][0-9][0-9]*'
	else
		set -- "$3/" -mindepth 1 -maxdepth 1 -type d ! -name mysql ! -name sys ! -name performance_schema ! -name '*[#+]*'
	fi
	as root find "$@" -printf 'stored=yes\n' -quit
}
list() {
	said=$("$@" 2>&1) || { say refusal "$(printf '%s\n' "${said:-no answer in time}" | head -n 1)" && return 1; }
	printf '%s\n' "$said" | sed -n '/^database=/p'
	# Every PostgreSQL has the database postgres, and few have tables in it.
	[ "$kind" != postgresql ] || sql postgres <<'SQL'
select 'count=' || count(*) from pg_class where relkind = 'r' and relpersistence <> 't' and oid >= 16384
SQL
	# After a success, the caller would go on to read the replication.
	return 1
}

# inspect TYPE FORMAT NAME... tolerates what has been removed since it was listed.
inspect() {
	[ $# -gt 2 ] || return 0
	said=$(type=$1 && shift && ask_docker "$type" inspect --format "$@" 2>&1) || case $said in *[Nn]"o such $1"*) ;; *) return 1 ;; esac
	printf '%s\n' "$said" | sed -n '/^[a-z]*=/p'
}

list_mounts() {
	if ! docker_is_on; then
		for volume in var/lib/docker/volumes/*/_data; do [ ! -d "$volume" ] || say volume "/$volume"; done
		for container in var/lib/docker/containers/*; do [ ! -d "$container" ] || { say docker off && break; }; done
		return 0
	fi
	volumes=$(ask_docker volume ls -q) && ids=$(ask_docker ps -q && ask_docker ps -qn 300) || return
	# Other options of a volume may have a password.
	format='volume={{urlquery .Mountpoint}}{{with .Options}}{{println}}device={{urlquery (index . "device")}}{{end}}'
	inspect volume "$format" $(echo "$volumes" | grep -vEx '[0-9a-f]{64}') || return
	format='container={{.Name}} {{.State.Pid}} {{urlquery .Config.Image}}'
	format=$format'{{range .Mounts}}{{println}}mount={{urlquery .Source}} {{urlquery .Destination}} {{.Type}} {{.RW}}{{end}}'
	inspect container "$format" $(echo "$ids" | sort -u)
}

facts=$(
	exec 2>/dev/null
	(
		. backup/postgresql/parts/server.sh
		look
		look_in_containers postgresql "$@"
	)
	(
		. backup/mariadb/parts/server.sh
		look
		look_in_containers mariadb "$@"
	)
	list_mounts || say docker silent
)
printf '%s\n' "$facts"
printf '%s\n' "$facts" | timeout -s KILL 10 perl -e $(cat backup/perl/walk.pl) -e $(cat backup/perl/places.pl) -- "$@"
