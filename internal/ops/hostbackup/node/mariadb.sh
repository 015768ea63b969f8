# The functions for MariaDB. The second argument is a database. An empty name stands for the users and their grants.
# shellcheck disable=SC2154,SC2034,SC2016 # The files before and after this one share the variables, and SQL quotes with back-ticks.
name=$2
shift 2
account=mysql
roomy=/var/tmp

# client PROGRAM ARGUMENT... runs a program against the live server, or against the throw-away one.
client() (
	program=$1
	shift
	[ -z "${scratch-}" ] || set -- --no-defaults --user=root "--socket=$scratch/socket" "$@"
	as root "$program" "$@"
)

# sql DATABASE [OPTION...] runs the statements of its input.
sql() (
	database=$1
	shift
	client mariadb --protocol=socket --default-character-set=utf8mb4 --max-allowed-packet=1G --binary-mode --comments -NBr \
		--skip-reconnect --skip-force --init-command='set max_statement_time = 0' "--database=$database" "$@"
)

quoted() { printf '`%s`' "$(printf %s "$1" | sed 's/`/``/g')"; }
# quoting COLUMN prints the SQL that quotes the name in a column.
quoting() { printf "concat('\`', replace(%s, '\`', '\`\`'), '\`')" "$1"; }
own_tables="from information_schema.tables where table_schema = database() and table_type <> 'VIEW'"
tables_of() { sql "$1" -e "select $(quoting table_name) $own_tables order by table_type <> 'SEQUENCE'"; }

data_dir() { sql mysql -e 'select @@datadir'; }

measure() {
	[ -z "$name" ] || say unpacked "$(sql "$name" -e "select sum(data_length + index_length) $own_tables" 2>/dev/null)"
}

# dump_users writes each account's statements behind a line with its name. All accounts are created before the first grant.
dump_users() {
	accounts="from (select if(is_role = 'Y', if(user = 'PUBLIC', user, $(quoting user)), concat($(quoting user), '@', $(quoting host))) who,
		is_role, concat('select ''-- account ', hex(concat(user, '@', host)), ''';') mark from mysql.user) a"
	sql mysql -e "
		select concat(mark, if(is_role = 'Y', concat('select unhex(''', hex(concat('CREATE ROLE ', who)), ''');'),
			concat('show create user ', who, ';'))) $accounts where binary who <> 'PUBLIC';
		select concat(mark, 'show grants for ', who, ';') $accounts" >"$temp/show.sql" &&
		sql mysql <"$temp/show.sql" >"$temp/users" && sed '/^-- /!s/$/;/' "$temp/users" && echo '-- Dump completed'
}

# dump_database writes a dump that doesn't choose a database, so loading it can't overwrite another one.
dump_database() {
	sql "$name" -e "select concat('ALTER DATABASE CHARACTER SET ', @@character_set_database, ' COLLATE ', @@collation_database, ';')" &&
		client mariadb-dump --protocol=socket --default-character-set=utf8mb4 --max-allowed-packet=1G --single-transaction \
			--routines --events --triggers --hex-blob --comments --skip-databases "$@" -- "$name"
}

dump() {
	rm -f -- "$temp/dumped"
	{ if [ -z "$name" ]; then dump_users; else dump_database; fi && : >"$temp/dumped"; } | gzip && [ -e "$temp/dumped" ]
}

# inspect reads a whole dump. MariaDB would load one that is cut between two tables without an error.
inspect() {
	{ gzip -dc <"$1" && echo complete; } | cut -b 1-40 | awk -v users="${name:+no}" '
		users != "no" && /^CREATE / || /^-- Table structure for table / { count++ }
		{ before = last; last = $0 }
		END { if (last != "complete" || before !~ /^-- Dump completed/) { print "its end is missing"; exit 1 }; printf "count=%d\n", count }'
}

start_scratch() {
	set -- --no-defaults "--datadir=$scratch/server" "--tmpdir=$scratch" --innodb-log-file-size=32M --innodb-flush-log-at-trx-commit=0
	serve mariadb-install-db "$@" --skip-test-db --skip-name-resolve || return
	(
		# Without exec, the shell would keep the old output open, and the caller would wait for the server's end.
		exec >/dev/null 2>&1
		serve mariadbd "$@" --skip-networking "--socket=$scratch/socket" "--pid-file=$scratch/pid" "--log-error=$scratch/log.err" \
			--skip-symbolic-links --event-scheduler=OFF --max-allowed-packet=1G
	) &
	until sql mysql -e 'do 1' 2>/dev/null; do
		kill -0 $! 2>/dev/null || { as mysql cat "$scratch/log.err"; return 1; }
		sleep 0.1
	done
}

# part_of tables|objects prints the tables of the dump on its input, or its views, triggers, routines and events.
# Only tables can move between databases.
part_of() {
	awk -v wanted="$1" '
		/^DELIMITER / { body = $2 == ";;" }
		!body && /^-- (Table structure for table|Dumping data for table|Sequence structure for) / { part = "tables" }
		!body && /^-- (Temporary table structure|Final view structure|Dumping (events|routines)) for / { part = "objects" }
		!body && /^(ALTER DATABASE `|\/\*!50003 SET @saved_cs_client )/ { part = "objects" }
		# A default that uses a sequence names the live database, so it is set when the table is there.
		part == "tables" && /^CREATE TABLE / { table = substr($0, 14, length($0) - 15) }
		part == "tables" && /^  `/ && match($0, / DEFAULT .*(nextval|lastval)\(`/) {
			comma = sub(/,$/, "") ? "," : ""
			if (wanted == "objects") print "ALTER TABLE " table " MODIFY" $0 ";"
			$0 = substr($0, 1, RSTART - 1) comma
		}
		part == "" || part == wanted
		/^-- Dump completed/ { complete = 1 }
		END { exit !complete }'
}

# add_users FILE creates the missing accounts with their grants. An existing account keeps its present rights on a database that is
# in use, and gets back only those on routines, which end with their routine.
add_users() {
	sql mysql -e "select hex(concat(user, '@', host)) from mysql.user" >"$temp/accounts" && gzip -dc <"$1" >"$temp/users" &&
		on=" $(quoted "$name")." used=$(tables_of "$name" 2>/dev/null | head -n 1) awk 'NR == FNR { exists[$0]; next }
			/^-- / { missing = !($3 in exists); next }
			{ plain = $0; gsub(/\\_/, "_", plain) }
			missing || index(plain, ENVIRON["on"]) && (ENVIRON["used"] == "" || / ON (PROCEDURE|FUNCTION) /)' \
			"$temp/accounts" "$temp/users" >"$temp/users.sql" && grant <"$temp/users.sql" || return
	sed -En '/^CREATE (USER|ROLE) /{ s/^CREATE [A-Z]+ ((`[^`]*`|@)+).*/created=\1/; s/`//g; p; }' "$temp/users.sql"
}

# grant runs statements about accounts. A grant on a table or routine that isn't there yet is repeated when its database comes.
grant() { ! sql mysql --force 2>&1 | grep '^ERROR' | grep -Ev '^ERROR (1146|1305|1054) '; }

# with_grants FILE adds a file's grants on the database to the objects on its input. They follow the routines, and come before the
# views, whose owners need them. A grant whose table, routine, column or account is gone is left out.
with_grants() {
	on=" $(quoted "$name")." grants=$1 awk '
		/^DELIMITER / { body = $2 == ";;" }
		!body && /^-- (Final view structure|Dump completed)/ && !done++ {
			print "set @mode = @@sql_mode, sql_mode = NO_AUTO_CREATE_USER;\nDELIMITER ;;"
			while ((getline line <ENVIRON["grants"]) > 0) if (index(line, ENVIRON["on"]))
				print "begin not atomic declare continue handler for 1146, 1305, 1054, 1133 begin end; " line " end;;"
			print "DELIMITER ;\nset sql_mode = @mode;"
		}
		{ print }'
}

# load DUMP USERS loads a dump's tables into a new database.
load() {
	rm -f -- "$temp/read"
	: >"$temp/users.sql"
	[ -n "$name" ] || { add_users "$1"; return; }
	[ -z "$2" ] || add_users "$2" || return
	gzip -dc <"$1" | part_of objects >"$temp/bare.sql" && with_grants "$temp/users.sql" <"$temp/bare.sql" >"$temp/objects.sql" &&
		sql mysql -e "create database $staging" || return
	{ gzip -dc <"$1" | part_of tables && : >"$temp/read"; } | sql "$staging" >/dev/null && [ -e "$temp/read" ]
}

# renames FROM TO prints a clause of RENAME TABLE for each table of a database.
renames() {
	tables_of "$1" >"$temp/tables" &&
		from=$(quoted "$1") to=$(quoted "$2") awk '{ print ENVIRON["from"] "." $0 " to " ENVIRON["to"] "." $0 "," }' "$temp/tables"
}

# exchange FROM TO OBJECTS [OPTION] moves the live tables to the database TO, and those of FROM to the live name, in one statement.
# It replaces the other objects by those of a file. If FROM is empty, the tables stay.
exchange() {
	: >"$temp/renames"
	[ -z "$1" ] || { renames "$name" "$2" && renames "$1" "$name"; } >"$temp/renames" || return
	{
		echo 'set lock_wait_timeout = 60;'
		sql "$name" -e "
			select concat('drop event ', $(quoting event_name), ';') from information_schema.events where binary event_schema = database();
			select concat('drop view ', $(quoting table_name), ';') from information_schema.tables
				where table_schema = database() and table_type = 'VIEW';
			select concat('drop ', routine_type, ' ', $(quoting routine_name), ';') from information_schema.routines
				where binary routine_schema = database() and routine_type in ('FUNCTION', 'PROCEDURE');
			select concat('drop trigger ', $(quoting trigger_name), ';') from information_schema.triggers where event_object_schema = database()" &&
			sed '1s/^/rename table /; $s/,$/;/' "$temp/renames" && cat -- "$3"
	} >"$temp/exchange.sql" || return
	end_sessions
	sql "$name" ${4:+"$4"} <"$temp/exchange.sql" >/dev/null
}

end_sessions() {
	sql "$name" -e "select concat('kill ', id, ';') from information_schema.processlist
		where binary db = database() and id <> connection_id() and user <> 'system user'" | sql mysql --force >/dev/null 2>&1
}

# is_free fails if a session of another database keeps a live table in use. That would stop exchange halfway.
is_free() {
	end_sessions
	tables_of "$name" | sed '1s/^/lock tables /; s/$/ write,/; $s/,$/ wait 10/' | sql "$name" 2>&1 | grep -q '^ERROR 1205 ' || return 0
	echo 'an open transaction of another session uses its tables' && return 1
}

# save_objects FILE writes the live database's views, triggers, routines and events, and the grants that end with a routine.
# It goes on after errors, since a damaged database is the reason for a restore.
save_objects() {
	dump_database --no-data --force 2>/dev/null | part_of objects >"$temp/bare.sql" && dump_users >"$temp/all.sql" &&
		awk '/ ON (PROCEDURE|FUNCTION) /' "$temp/all.sql" >"$temp/grants.sql" && with_grants "$temp/grants.sql" <"$temp/bare.sql" >"$1" || return
	[ -n "$(tables_of "$name" 2>&1)" ] || echo "$no_tables" >>"$1"
	sync -- "$1"
}

# switch FROM KEPT puts the database FROM under the live name. The live tables move to the database KEPT, and the live
# database's other objects into a file, which has the ID of the run as KEPT has.
switch() {
	[ -n "$name" ] || return 0
	saved=$dir/before-restore-$run.sql
	[ -z "${scratch-}" ] || saved=$temp/before.sql
	incoming=$1 objects=$temp/objects.sql no_tables='-- This database had no tables.'
	[ "$1" = "$staging" ] || objects=$dir/before-restore-${1##*_}.sql
	[ -r "$objects" ] || { echo "$objects is missing" && return 1; }
	# The restore that is undone may have ended before it moved the tables.
	[ "$1" = "$staging" ] || has_taken "$1" "$objects" || incoming=
	existed=yes
	! sql mysql -e "create database $(quoted "$name")" 2>/dev/null || existed=
	is_free && save_objects "$saved" && sql mysql -e "create database $(quoted "$2")" || return
	if ! exchange "$incoming" "$2" "$objects"; then
		back=
		! has_taken "$2" "$saved" || back=$2
		exchange "$back" "$1" "$saved" --force 2>"$temp/errors" && ! grep -q ^ERROR "$temp/errors" && drop_empty "$2" && rm -- "$saved"
		[ -n "$existed" ] || drop_empty "$name"
		return 1
	fi
	drop_empty "$1" && rm -- "$objects"
	[ -n "$existed" ] || { drop_empty "$2" && rm -- "$saved"; }
	return 0
}

# has_taken KEPT OBJECTS reports whether all tables that a switch has found under the live name are in the database KEPT.
has_taken() { [ -n "$(tables_of "$1" 2>&1)" ] || [ "$(tail -n 1 "$2")" = "$no_tables" ]; }

drop_empty() { remaining=$(tables_of "$1") && [ -z "$remaining" ] && sql mysql -e "drop database $(quoted "$1")"; }

count() {
	[ -n "$name" ] || { sql mysql -e "select concat('count=', count(*)) from mysql.user"; return; }
	sql "$name" -e "select concat('count=', count(*)) $own_tables and table_type <> 'SEQUENCE'" || return
	[ -n "${scratch-}" ] || return 0
	sql "$name" -e "select concat('select count(*) from ', $(quoting table_name), ';') $own_tables and table_type <> 'SEQUENCE'" |
		sql "$name" >"$temp/rows" &&
		awk '{ rows += $1 } END { printf "rows=%.0f\n", rows }' "$temp/rows"
}

# clean drops the databases that a restore has loaded only in part.
clean() {
	sweep
	ours="regexp '^alsbot_loading_[a-z0-9]{10}\$'"
	sql mysql -e "select concat('kill ', id, ';') from information_schema.processlist where db $ours" | sql mysql --force 2>/dev/null
	drops=$(sql mysql -e "select concat('drop database ', schema_name, ';') from information_schema.schemata where schema_name $ours") &&
		echo "$drops" | sql mysql
}
