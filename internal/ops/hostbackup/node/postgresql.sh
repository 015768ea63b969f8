# The functions for PostgreSQL. The arguments are a server, such as 15/main, and a database. An empty name stands for the roles.
# shellcheck disable=SC2154,SC2034 # The files before and after this one share the variables.
server=$1 name=$2
shift 2
account=postgres
roomy=/var/lib/postgresql
bin=/usr/lib/postgresql/${server%/*}/bin

# client DATABASE COMMAND... runs a program against the live server, or against the throw-away one.
# The name is in the environment, where it can't be taken for an option or for a connection string.
client() (
	database=$1
	shift
	if [ -n "${scratch-}" ]; then set -- "PATH=$bin" "PGHOST=$scratch" "$@"; else set -- PATH=/usr/bin:/bin "PGCLUSTER=$server" "$@"; fi
	as postgres env -i "PGDATABASE=$database" PGOPTIONS='-c client_min_messages=error -c statement_timeout=0 -c search_path=pg_catalog' "$@"
)

# sql DATABASE [OPTION...] runs the statements of its input.
sql() (
	database=$1
	shift
	client "$database" psql -XAtqw -v ON_ERROR_STOP=1 -v VERBOSITY=terse -v "name=$name" -v "staging=$staging" "$@" -f -
)

# This begins an awk program that gets each whole statement of a dump as $0, without comments and without psql's own commands.
# shellcheck disable=SC2016
statements='
	!open && (/^(--|\\)/ || !NF) { next }
	{
		text = text $0
		for (i = 1; i <= length($0); i++) {
			c = substr($0, i, 1)
			if (c == open) open = ""; else if (!open && (c == "\"" || c == "\047")) open = c
		}
		if (open || !/;$/) { text = text "\n"; next }
		$0 = text; text = ""
	}
	# identifier returns the name at the start of a text, and leaves what follows it in rest.
	function identifier(s, word) {
		match(s, /^(("[^"]*")+|[^ ;"]+)/)
		word = substr(s, 1, RLENGTH); rest = substr(s, RLENGTH + 1)
		if (word ~ /^"/) { word = substr(word, 2, length(word) - 2); gsub(/""/, "\"", word) }
		return word
	}'

data_dir() { echo 'show data_directory' | sql template1; }

measure() {
	[ -z "$name" ] || say unpacked "$(echo "select pg_database_size(:'name')" | sql template1 2>/dev/null)"
}

dump() {
	if [ -z "$name" ]; then
		client template1 pg_dumpall -w --roles-only
	else
		client "$name" pg_dump -w -Fc --lock-wait-timeout=10min
	fi
}

# inspect reads a whole dump. Its list of contents alone would be the same if the file was cut.
inspect() {
	if [ -z "$name" ]; then
		tail -n 8 "$1" | grep -qx -- '-- PostgreSQL database cluster dump complete' || { echo 'its end is missing' && return 1; }
		say count "$(grep -c '^CREATE ROLE ' "$1")"
	else
		"$bin/pg_restore" -f /dev/null "$1" && say count "$("$bin/pg_restore" -l "$1" | grep -c '^[0-9]*; [0-9]* [0-9]* TABLE DATA ')"
	fi
}

start_scratch() {
	libraries=$(as postgres pg_conftool -s "${server%/*}" "${server#*/}" show shared_preload_libraries 2>/dev/null | tr -cd 'a-z0-9_,-')
	serve "$bin/initdb" -D "$scratch/server" --no-sync -A trust -E UTF8 --locale=C >/dev/null || return
	serve "$bin/pg_ctl" -D "$scratch/server" -l "$scratch/log" -s -w -t 300 start -o "-k $scratch -c listen_addresses= -c fsync=off \
		-c wal_level=minimal -c max_wal_senders=0 -c max_wal_size=64MB -c min_wal_size=32MB -c autovacuum=off -c max_worker_processes=0 \
		-c dynamic_shared_memory_type=mmap -c shared_preload_libraries=$libraries" || { as postgres cat "$scratch/log" && return 1; }
}

# add_roles FILE creates the roles that the server lacks. It changes no existing role.
add_roles() {
	echo 'select rolname from pg_roles' | sql template1 >"$temp/roles" || return
	awk 'NR == FNR { exists[$0]; next }'"$statements"'
		/^SET / { print; next }
		match($0, /^((CREATE|ALTER|COMMENT ON) ROLE|GRANT) /) {
			role = identifier(substr($0, RLENGTH + 1))
			if (/^GRANT/ && rest !~ /^ TO /) role = ""
			if (role != "" && !(role in exists)) print
			else if (/^GRANT/ && !(identifier(substr(rest, index(rest, " TO ") + 4)) in exists)) print
		}' "$temp/roles" "$1" >"$temp/roles.sql" && sql template1 -1 <"$temp/roles.sql" || return
	sed -n 's/^CREATE ROLE \(.*\);$/created=\1/p' "$temp/roles.sql"
}

# load DUMP ROLES loads a dump into a new database, to which only superusers can connect.
load() {
	[ -n "$name" ] || { add_roles "$1"; return; }
	[ -z "$2" ] || add_roles "$2" || return
	set -- "$1"
	[ "$(echo 'select count(*) from pg_tablespace' | sql template1)" != 2 ] || set -- "$1" --no-tablespaces
	# The database's own owner, settings and grants name it, so they are set when it has its name.
	"$bin/pg_restore" -C -l "$1" | grep -E '^[0-9]+; [0-9]+ [0-9]+ ((ACL|COMMENT|SECURITY LABEL) - )?DATABASE ' >"$temp/list" &&
		"$bin/pg_restore" -C -L "$temp/list" -f "$temp/database.sql" "$@" &&
		awk "$statements"' !/^(CREATE DATABASE|SET lock_timeout) /' "$temp/database.sql" >"$temp/settings.sql" || return
	awk "$statements"' /^CREATE DATABASE / { identifier(substr($0, 17)); print "CREATE DATABASE :staging" rest }
		END { print "ALTER DATABASE :staging CONNECTION LIMIT 0" }' "$temp/database.sql" | sql template1 &&
		client "$staging" pg_restore -w -e -d "$staging" ${2:+"$2"} <"$1" && echo analyze | sql "$staging"
}

# switch FROM KEPT gives the live database the name KEPT, and the database FROM the live name, in one transaction.
switch() {
	[ -n "$name" ] || return 0
	live=$(echo "select oid from pg_database where datname = :'name'" | sql template1) || return
	{
		echo "set lock_timeout = '1min'; begin;"
		[ -z "$live" ] || echo 'alter database :"name" rename to :"kept";'
		echo 'alter database :"from" rename to :"name";'
		[ "$1" != "$staging" ] || { echo 'alter database :"name" connection limit -1;' && cat "$temp/settings.sql"; } && echo 'commit;'
	} >"$temp/switch.sql" || return
	# A rename keeps new sessions out, and waits five seconds for the others to end.
	sql template1 -v "from=$1" -v "kept=$2" <"$temp/switch.sql" >/dev/null &
	renaming=$!
	while kill -0 $renaming 2>/dev/null; do
		echo "select pg_terminate_backend(pid) from pg_stat_activity where datid = ${live:-0} or datname = :'from'" |
			sql template1 -v "from=$1" >/dev/null
		sleep 0.1
	done
	wait $renaming
}

count() {
	[ -n "$name" ] || { echo "select 'count=' || count(*) from pg_roles where rolname !~ '^pg_'" | sql template1; return; }
	tables="from pg_class where relkind = 'r' and relpersistence <> 't' and oid >= 16384"
	echo "select 'count=' || count(*) $tables" | sql "$name" || return
	[ -n "${scratch-}" ] || return 0
	printf '%s\n' "select 'select count(*) from only ' || oid::regclass $tables \\gexec" | sql "$name" >"$temp/rows" &&
		awk '{ rows += $1 } END { printf "rows=%.0f\n", rows }' "$temp/rows"
}

# clean drops the databases that a restore has loaded only in part.
clean() {
	sweep
	sql template1 >/dev/null <<'SQL'
select pg_terminate_backend(pid) from pg_stat_activity where datname ~ '^alsbot_loading_[a-z0-9]{10}$';
select 'drop database ' || datname from pg_database where datname ~ '^alsbot_loading_[a-z0-9]{10}$' \gexec
SQL
}
