# The functions that reach a PostgreSQL server, and read its state.
# shellcheck disable=SC2154,SC2034 # The files before and after this one share the variables.
. backup/postgresql/parts/container.sh
account=postgres

# choose_dialect sets the server's major version, its programs, and a directory in which it can write.
choose_dialect() {
	if [ -n "$container_id" ]; then
		roomy=/dev/shm # A container's root may be read-only.
	else
		version=${server%%[./]*} bin=/usr/lib/postgresql/${server%/*}/bin roomy=/var/lib/postgresql
	fi
}
choose_dialect

# client DATABASE COMMAND... runs a program against the live server, or against the throw-away one.
# The name is in the environment, where it can't be taken for an option or for a connection string.
# The options override the limits that are meant for applications, so that both servers accept the same.
client() (
	database=$1
	shift
	options='-c client_min_messages=error -c search_path=pg_catalog -c role=none -c default_transaction_read_only=off'
	options="$options -c statement_timeout=0 -c lock_timeout=0 -c synchronous_commit=local"
	[ "$rights" = limited ] || options="$options -c lc_messages=C -c temp_file_limit=-1"
	[ "$version" -lt 10 ] || options="$options -c idle_in_transaction_session_timeout=0"
	[ "$version" -lt 17 ] || options="$options -c transaction_timeout=0"
	[ -z "$container_id" ] || { client_inside "PGDATABASE=$database" "PGOPTIONS=$options" "$@"; return; }

	if [ -n "${scratch-}" ]; then
		set -- "PATH=$bin" "PGHOST=$scratch" "$@"
	elif [ -n "${live_socket-}" ]; then
		set -- "PATH=$bin:/usr/bin:/bin" "PGHOST=${live_socket% *}" "PGPORT=${live_socket##* }" "$@"
	else
		set -- PATH=/usr/bin:/bin "PGCLUSTER=$server" "$@"
	fi
	as postgres env -i "PGDATABASE=$database" "PGOPTIONS=$options" "$@"
)

# remember_socket lets later clients go to the host's server without Debian's wrapper, which takes longer to start than most of them run.
remember_socket() {
	[ -n "$container_id" ] || live_socket=$(printf '%s\n' '\echo :HOST :PORT' | sql template1 2>/dev/null | grep -x '/.* [0-9][0-9]*')
}

# sql DATABASE [OPTION...] runs the statements of its input.
sql() (
	database=$1
	shift
	client "$database" psql -XAtqw -v ON_ERROR_STOP=1 -v VERBOSITY=terse -v "name=$name" -v "staging=$staging" "$@" -f -
)

# dump_contents prints the dump that is in the file $archive. pg_restore stops reading when it has what it needs, so this often ends
# with an error that means nothing.
dump_contents() { decompress <"$archive" 2>/dev/null; }

# read_dump OPTION... runs pg_restore without a server on the file $archive.
read_dump() { dump_contents | as_server "$bin/pg_restore" "$@"; }

data_dir() { echo 'show data_directory' | sql template1; }

# replication prints the facts that replication.go reads. A standby without a connection may still get its data from an archive.
replication() {
	sql template1 <<'SQL' || return
select 'readonly=yes' where pg_is_in_recovery();
select 'source=' || coalesce(substring(current_setting('primary_conninfo', true) from '(?:^| )host(?:addr)? *= *''?([^ '']+)'), '')
	where pg_is_in_recovery();
select 'stalled=paused' where case when pg_is_in_recovery() then pg_is_wal_replay_paused() end;
select 'stalled=disconnected' where pg_is_in_recovery() and not exists (select from pg_stat_wal_receiver where status = 'streaming')
	and (current_setting('restore_command', true) <> '' and pg_last_xact_replay_timestamp() > now() - interval '1 hour') is not true;
select 'behind=' || extract(epoch from now() - pg_last_xact_replay_timestamp())::bigint
	where pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn();
select case when w.pid is null then 'idle=' else 'subscription=' end || s.subname
	from pg_subscription s join pg_database d on d.oid = s.subdbid left join pg_stat_subscription w on w.subid = s.oid and w.relid is null
	where d.datname = :'name' and s.subenabled and not pg_is_in_recovery();
select 'slot=' || slot_name from pg_replication_slots where database = :'name';
SQL
	# Only the log says why a standby has no connection.
	[ -n "$container_id" ] || as postgres tail -n 50 "/var/log/postgresql/postgresql-${server%/*}-${server#*/}.log" |
		sed -En 's/.*FATAL: +(.*(could not connect to the primary|could not receive data from WAL|could not start WAL).*)/detail=\1/p' |
		sed 's/could not connect to the primary server: connection to server .* failed: \(FATAL: *\)\{0,1\}//' | tail -n 1
}

databases() {
	sql template1 <<'SQL'
select 'database=' || encode(convert_to(datname, 'SQL_ASCII'), 'hex') || ' ' || datallowconn
from pg_database where datname not in ('template0', 'template1') order by datname
SQL
}

# count_own_tables counts the tables and views of the database $name, without those that an extension has brought.
count_own_tables() {
	sql "$name" <<'SQL'
select count(*) from pg_class c where relkind in ('r', 'p', 'v', 'm', 'f') and relpersistence <> 't' and oid >= 16384
	and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e')
SQL
}

# count_rows prints how many rows the database $name has, up to $most_counted of each table, and when it was created.
# Only a superuser can read that time.
count_rows() { counts=$(count_each_table) && printf '%s\n' "$counts" | sum_but_last; }
count_each_table() {
	sql "$name" -v "most=$most_counted" <<'SQL'
set lock_timeout = '5s';
select format('select count(*) from (select from only %s limit %s) t', oid::regclass, :most) from pg_class c
where relkind = 'r' and relpersistence <> 't' and oid >= 16384 and (relpersistence <> 'u' or not pg_is_in_recovery())
	and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e') \gexec
select case current_setting('is_superuser') when 'off' then 'select 0' else format('select extract(epoch from modification)::bigint
	from pg_stat_file(%L)', regexp_replace(pg_relation_filepath('pg_class'), '[^/]*$', 'PG_VERSION')) end \gexec
SQL
}

look_at_databases() { list databases && { replication </dev/null 2>/dev/null || say replication unread; }; }

look() {
	kind=postgresql
	as root pg_lsclusters -h 2>/dev/null | while read -r version cluster _ state _ data _; do
		server=$version/$cluster state=${state%%,*}
		[ "$state" = online ] || ! grep -Eqs '^ *(manual|disabled)' "/etc/postgresql/$server/start.conf" || state=retired
		describe "$server" "$state" "$data"
		[ "$state" = online ] && choose_dialect && look_at_databases
	done
}
