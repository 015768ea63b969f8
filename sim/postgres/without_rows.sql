-- A simulated server accepts these statements. They return no rows, and change nothing that it stores.
-- A question mark stands for a name or a value. Each statement ends with a semicolon at the end of a line.
analyze;
set lock_timeout = ?;
set client_encoding = 'UTF8';

-- The server has no other sessions.
select pg_terminate_backend(pid) from pg_stat_activity where datname = ?;
select pg_terminate_backend(pid) from pg_stat_activity where datid = ? or datname = ?;

-- The server is no replica, and has no subscriptions or slots.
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
	where d.datname = ? and s.subenabled and not pg_is_in_recovery();
select 'slot=' || slot_name from pg_replication_slots where database = ?;
select format('alter subscription %I set (slot_name = none)', subname), format('drop subscription %I', subname)
from pg_subscription s join pg_database d on d.oid = s.subdbid where d.datname = current_database();

-- A database has no functions, and so no checks that call a function.
select 'alter function ' || oid::regprocedure || ' reset search_path' from pg_proc where strpos(proconfig::text, ?) > 0;
select format('alter function %s set search_path = %s, %s, %s', p.oid::regprocedure, p.pronamespace::regnamespace, ?, ?)
from pg_proc p join pg_language l on l.oid = p.prolang
where p.oid >= 16384 and l.lanname not in ('internal', 'c') and coalesce(p.proconfig::text, '') !~ '[{,]"?search_path='
	and to_jsonb(p) ->> 'prokind' is distinct from 'p'
	and (? = 'all' or ? = 'indexed' and (l.lanname <> 'sql' or p.provolatile = 'i'));
select format(?, conrelid::regclass, conname, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint'))
from pg_constraint c where contype = 'c' and conrelid >= 16384 and coninhcount = 0
	and exists (select from pg_depend where classid = 'pg_constraint'::regclass and objid = c.oid and refclassid = 'pg_proc'::regclass)
	and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = c.conrelid and deptype = 'e');
select format('alter table %s drop constraint %I', conrelid::regclass, conname)
from pg_constraint c where contype = 'c' and conrelid >= 16384 and coninhcount = 0
	and exists (select from pg_depend where classid = 'pg_constraint'::regclass and objid = c.oid and refclassid = 'pg_proc'::regclass)
	and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = c.conrelid and deptype = 'e');

-- The server has no TimescaleDB.
select format('select %s.timescaledb_%s_restore()', extnamespace::regnamespace, ?) from pg_extension where extname = 'timescaledb';
select format('update %s set scheduled = false', oid::regclass) from pg_class
	where relname = 'bgw_job' and relkind = 'r' and relnamespace::regnamespace::text ~ '^_timescaledb_';
