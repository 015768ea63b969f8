# The functions that restore a database of PostgreSQL, or its roles.
# shellcheck disable=SC2154,SC2034,SC2016 # The files before and after this one share the variables, and awk and SQL have their own.

# live_setting NAME reads the config of a host's server, so that it needn't run. In a container, settings may be on the command line.
live_setting() {
	[ -z "$container_id" ] || { echo "show $1" | live sql template1; return; }
	as postgres "$bin/postgres" -C "$1" -c "config_file=/etc/postgresql/$server/postgresql.conf"
}

# start_scratch gives the throw-away server the live server's libraries and limits.
start_scratch() {
	serve "$bin/initdb" -D "$scratch/server" --no-sync -A trust -E UTF8 --locale=C ${container_id:+-U "$(first_role)"} >/dev/null || return
	for setting in shared_preload_libraries session_preload_libraries dynamic_library_path extension_control_path \
		max_locks_per_transaction max_stack_depth; do
		value=$(live_setting $setting 2>/dev/null) || continue
		printf "%s = '%s'\n" $setting "$(printf %s "$value" | sed "s/['\\\\]/&&/g")"
	done | serve tee -a "$scratch/server/postgresql.conf" >/dev/null
	serve "$bin/pg_ctl" -D "$scratch/server" -l "$scratch/log" -s -w -t 300 start -o "-k $scratch -c listen_addresses= -c fsync=off \
		-c wal_level=minimal -c max_wal_senders=0 -c max_wal_size=64MB -c min_wal_size=32MB -c autovacuum=off -c max_worker_processes=0 \
		-c dynamic_shared_memory_type=mmap" || { as_server cat "$scratch/log" && return 1; }
}

# attempt KIND DATABASE [OPTION...] runs the statements of its input, and goes on after those that the server refuses.
# Each of those gets a note of the given kind. The note has only the beginning of the statement, because a password may follow.
attempt() {
	{ (shift && sql "$@" -b -v ON_ERROR_STOP=0 -v ON_ERROR_ROLLBACK=on 2>&1 >/dev/null) || echo failed; } | awk -v kind="$1" '
		/^psql:[^ ]* ERROR: / { why = $0; sub(/^[^ ]* ERROR: */, "", why); next }
		sub(/^psql:[^ ]* STATEMENT: */, "") { sub(/( WITH | SET | IS | CHECK |;$).*/, ""); print "note=" kind, $0 ": " why; next }
		/^(psql|sudo|Error response from daemon|Cannot connect to the Docker|read unix|OCI runtime)/ { print }
		$0 == "failed" { exit 1 }'
}

# add_roles FILE creates the roles that the server lacks. It changes no existing role.
# From version 16 on, only a role's administrators can grant it. The grantors in an older dump are left out, since they needn't be any.
add_roles() {
	echo 'select rolname from pg_roles' | sql template1 >"$temp/roles" || return
	roles=$temp/roles awk -v version="$version" -f backup/postgresql/awk/statements.awk -f backup/postgresql/awk/missing_roles.awk \
		"$1" >"$temp/roles.sql" && attempt skipped template1 -1 <"$temp/roles.sql" || return
	echo 'select rolname from pg_roles' | sql template1 | grep -vFxf "$temp/roles" | sed 's/^/note=created /'
}

# sort_entries divides the dump's list of contents into the stages of load, as files in the directory $stages.
# A database beside the live one gets nothing that grants access or acts by itself. Row security stays on, without its policies.
sort_entries() {
	stages=$(as_server mktemp -d "${scratch:-$roomy}/.alsbot-$tag-$run-XXXXXX") && read_dump -l >"$temp/entries" || return
	awk -v beside="$beside" -f backup/postgresql/awk/stages.awk "$temp/entries" >"$temp/stages"
}

# write_list NAME writes the entries of its input into a file that pg_restore can read. Only their numbers count.
write_list() { sed 's/;.*/;/' | as_server tee "$stages/$1" >/dev/null; }

has_entries() { grep -q "^$1 " "$temp/stages"; }
choose() { sed -n "s/^$1 //p" "$temp/stages" | write_list "$1"; }

# stage STAGE KIND loads the entries of a stage. Each one that the server refuses gets a note of the given kind.
# With the kind "broken", the first one fails the load. Any other error always does.
# shellcheck disable=SC2086 # The variables have several options, or none.
stage() {
	has_entries "$1" || return 0
	choose "$1" || return
	strict=
	[ "$2" != broken ] || strict=-e
	{ dump_contents | client "$staging" pg_restore -w -v $strict $without -L "$stages/$1" -d "$staging" 2>&1 || echo "status $?"; } |
		awk -v kind="$2" -f backup/postgresql/awk/refusals.awk
}

# guide all|indexed|none gives functions a search path, and takes it away from the others. pg_restore works without one, so a
# function that names a table without its schema would fail. The last schema of the path doesn't exist, and marks it as alsbot's.
# With "indexed", a function in SQL that isn't immutable gets none: an index may use it only if the server can inline it.
guide() {
	sql "$staging" -1 -v "which=$1" -v "path=$search_path" >/dev/null <<'SQL'
select 'alter function ' || oid::regprocedure || ' reset search_path' from pg_proc where strpos(proconfig::text, :'staging') > 0 \gexec
select format('alter function %s set search_path = %s, %s, %s', p.oid::regprocedure, p.pronamespace::regnamespace, :'path', :'staging')
from pg_proc p join pg_language l on l.oid = p.prolang
where p.oid >= 16384 and l.lanname not in ('internal', 'c') and coalesce(p.proconfig::text, '') !~ '[{,]"?search_path='
	and to_jsonb(p) ->> 'prokind' is distinct from 'p'
	and (:'which' = 'all' or :'which' = 'indexed' and (l.lanname <> 'sql' or p.provolatile = 'i')) \gexec
SQL
}

# defer_checks drops the checks that call a function, and prints the statements that add them again. Such a function may read a
# table whose rows come later.
defer_checks() {
	checks="from pg_constraint c where contype = 'c' and conrelid >= 16384 and coninhcount = 0
		and exists (select from pg_depend where classid = 'pg_constraint'::regclass and objid = c.oid and refclassid = 'pg_proc'::regclass)
		and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = c.conrelid and deptype = 'e')"
	sql "$staging" <<SQL
select format('ALTER TABLE %s ADD CONSTRAINT %I %s\\; COMMENT ON CONSTRAINT %2\$I ON %1\$s IS %4\$L;', conrelid::regclass, conname,
	pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint')) $checks;
select format('alter table %s drop constraint %I', conrelid::regclass, conname) $checks \\gexec
SQL
}

# lacks TABLE COLUMN reports whether a catalogue of the server lacks one of the names on the input.
lacks() { sort -u >"$temp/names" && echo "select $2 from $1" | sql template1 >"$temp/present" &&
	grep -qvFxf "$temp/present" "$temp/names"; }

# of_database PART prints a part of the statements about the database itself.
of_database() { awk -v part="$1" -f backup/postgresql/awk/statements.awk -f backup/postgresql/awk/database.awk "$temp/database.sql"; }

# create_staging creates the database that is loaded. Only superusers can connect to it.
# The database's own owner, settings and grants name it, so they are set when it has its name.
# shellcheck disable=SC2086 # $without has several options, or none.
create_staging() {
	without=
	read_dump -C -s -f - | grep -E '^(-- Name: |CREATE DATABASE )' >"$temp/headings"
	if sed -En 's/^-- Name: .*; Tablespace: //p; s/^CREATE DATABASE .* TABLESPACE = "?([^"]*)"?;$/\1/p' "$temp/headings" |
		lacks pg_tablespace spcname; then
		without=--no-tablespaces
		[ -n "${scratch-}" ] || sed 's/^/note=tablespace /' "$temp/names"
	fi
	if [ -n "$beside" ] && sed -En 's/; Tablespace: .*//; s/^-- Name: .*; Owner: (.*[^-].*)/\1/p' "$temp/headings" |
		lacks pg_roles rolname; then
		without="$without --no-owner"
	fi
	read_dump -C -l | grep -E '^[0-9]+; [0-9]+ [0-9]+ ((ACL|COMMENT|SECURITY LABEL) - )?DATABASE ' >"$temp/list" &&
		write_list database <"$temp/list" && read_dump -C $without -L "$stages/database" -f - >"$temp/database.sql" &&
		of_database settings >"$temp/settings.sql" || return
	search_path=$(of_database search_path)
	search_path=${search_path:-'"$user", public'}
	of_database creation | sql template1 || return

	# A dump has only what differs from a new database of its own version and host. Such a database may have had more collations, and
	# before version 15, everybody could create tables in its schema public.
	echo "select pg_import_system_collations('pg_catalog')" | sql "$staging" >/dev/null 2>&1
	dumped=$(sed -n 's/^; *Dumped from database version: \([0-9]*\).*/\1/p' "$temp/entries")
	[ "$dumped" -ge 15 ] || [ "$version" -lt 15 ] ||
		echo 'alter schema public owner to current_user; grant create on schema public to public' | sql "$staging"
}

# timescale DATABASE pre|post calls the function that TimescaleDB needs before or after a restore, if the database has that extension.
timescale() {
	sql "$1" -v "step=$2" >/dev/null <<'SQL'
select format('select %s.timescaledb_%s_restore()', extnamespace::regnamespace, :'step')
from pg_extension where extname = 'timescaledb' \gexec
SQL
}

# pause_jobs keeps TimescaleDB's jobs from running. Beside the live database, a retention policy would drop the rows that people look for.
pause_jobs() {
	sql "$staging" <<'SQL'
select format('update %s set scheduled = false', oid::regclass) from pg_class
where relname = 'bgw_job' and relkind = 'r' and relnamespace::regnamespace::text ~ '^_timescaledb_' \gexec
SQL
}

# load DUMP ROLES loads a dump into a new database.
load() {
	[ -n "$name" ] || { add_roles "$1"; return; }
	archive=$1 refused=broken
	# No stage reads the file to its end, where its checksum is.
	decompress <"$archive" >/dev/null &
	testing=$!
	remember_socket
	[ -z "$2" ] || add_roles "$2" || return
	[ -z "$partial" ] || refused=left-out
	sort_entries && create_staging || return
	stage functions $refused && timescale "$staging" pre || return
	guide indexed && stage tables $refused && defer_checks >"$temp/checks.sql" || return
	wait $testing && guide all && stage rows $refused && guide indexed && stage indexes $refused && guide all || return
	attempt $refused "$staging" <"$temp/checks.sql" >"$temp/unchecked" && cat "$temp/unchecked" || return
	! grep -q '^note=broken ' "$temp/unchecked" || return
	! has_entries grants || { choose grants && read_dump -L "$stages/grants" -f - >"$temp/grants.sql" &&
		attempt skipped "$staging" <"$temp/grants.sql"; } || return
	{ [ -z "$beside" ] || pause_jobs; } && timescale "$staging" post || return
	stage views unfilled || return
	echo analyze | sql "$staging" 2>/dev/null
	# A rehearsal keeps the search paths, because counting the rows plans the expressions of the indexes.
	{ [ -n "${scratch-}" ] || guide none; } && stage active $refused
}

# rename FROM TO [KEPT] renames a database in one transaction with the statements of its input. A database that has the name TO
# gets the name KEPT.
rename() {
	old=$(echo "select oid from pg_database where datname = :'to' and :'kept' <> ''" | sql template1 -v "to=$2" -v "kept=${3-}") || return
	{
		printf '%s\n' '\set ON_ERROR_STOP on' "set lock_timeout = '1min'; begin;"
		[ -z "$old" ] || echo 'alter database :"to" rename to :"kept";'
		printf '%s\n' 'alter database :"from" rename to :"to";' '\set ON_ERROR_STOP off'
		cat && printf '%s\n' '\set ON_ERROR_STOP on' 'commit;'
	} >"$temp/switch.sql" || return
	# A rename keeps new sessions out, and waits five seconds for the others to end.
	attempt skipped template1 -v "from=$1" -v "to=$2" -v "kept=${3-}" <"$temp/switch.sql" >"$temp/switched" &
	renaming=$!
	while kill -0 $renaming 2>/dev/null; do
		echo "select pg_terminate_backend(pid) from pg_stat_activity where datid = ${old:-0} or datname = :'from'" |
			sql template1 -v "from=$1" >/dev/null
		sleep 0.1
	done
	wait $renaming || { sed 's/^note=skipped [^:]*: //' "$temp/switched" && return 1; }
	cat "$temp/switched"
}

# switch FROM KEPT gives the live database the name KEPT, and the database FROM the live name.
switch() {
	[ -n "$name" ] || return 0
	{ [ "$1" != "$staging" ] || { echo 'alter database :"to" connection limit -1;' && cat "$temp/settings.sql"; }; } | rename "$1" "$name" "$2"
	renamed=$?
	# Even a rename that fails has ended TimescaleDB's scheduler, which doesn't come back by itself.
	timescale "$name" post 2>/dev/null || [ $renamed != 0 ] || note skipped 'timescaledb_post_restore(), if the database has TimescaleDB'
	return $renamed
}

# set_beside NAME gives the loaded database its name. It keeps its limit of no connections, which doesn't hold for superusers.
set_beside() { echo 'revoke all on database :"to" from public;' | rename "$staging" "$1"; }

count() {
	[ -n "$name" ] || { echo "select 'count=' || count(*) from pg_roles where rolname !~ '^pg_'" | sql template1; return; }
	tables="from pg_class where relkind = 'r' and relpersistence <> 't' and oid >= 16384"
	echo "select 'count=' || count(*) $tables" | sql "$name" || return
	[ -n "${scratch-}" ] || return 0
	printf '%s\n' "select 'select count(*) from only ' || oid::regclass $tables \\gexec" | sql "$name" >"$temp/rows" &&
		awk '{ rows += $1 } END { printf "rows=%.0f\n", rows }' "$temp/rows"
}

# clean drops the databases that a restore has loaded only in part. The slot of a subscription belongs to the live database, and stays.
clean() {
	sweep
	unfinished=$(echo "select datname from pg_database where datname ~ '^alsbot_loading_[a-z0-9]{10}\$'" | sql template1) || return
	for one in $unfinished; do
		sql "$one" 2>/dev/null <<'SQL'
select format('alter subscription %I set (slot_name = none)', subname), format('drop subscription %I', subname)
from pg_subscription s join pg_database d on d.oid = s.subdbid where d.datname = current_database() \gexec
SQL
		echo "select pg_terminate_backend(pid) from pg_stat_activity where datname = '$one'; drop database $one" |
			sql template1 >/dev/null || return
	done
}

exists() { echo "select count(*) from pg_database where datname = :'name'" | sql template1; }
drop_database() { echo 'drop database if exists :"name"' | sql template1; }
