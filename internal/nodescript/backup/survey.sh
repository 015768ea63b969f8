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

. backup/parts/docker.sh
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
	list_docker || say docker silent
)
printf '%s\n' "$facts"
printf '%s\n' "$facts" | timeout -s KILL 10 perl -e $(cat backup/perl/walk.pl) \
	-e $(cat backup/perl/stack_files.pl) -e $(cat backup/perl/services.pl) -e $(cat backup/perl/places.pl) -- "$@"
