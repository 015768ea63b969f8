# The functions that restore a database of MariaDB or MySQL, or the users with their grants.
# shellcheck disable=SC2154,SC2034,SC2016 # The files before and after this one share the variables, and SQL quotes with back-ticks.
account=mysql
roomy=/var/tmp # Ubuntu's AppArmor profile lets mysqld write there.

# A loading session accepts what a live server can hold: tables and rows may be older than the server's present rules.
lenient="$session, lock_wait_timeout = 60, innodb_strict_mode = 0, max_heap_table_size = 1099511627776
	/*M!100201 , check_constraint_checks = 0, enforce_storage_engine = null */ /*M!101001 , explicit_defaults_for_timestamp = 1 */
	/*!80013 , sql_require_primary_key = 0, explicit_defaults_for_timestamp = 1 */ /*!80030 , sql_generate_invisible_primary_key = 0 */
	/*!80400 , restrict_fk_on_non_standard_key = 0 */"

# relax VARIABLE VALUE changes a rule that only the whole server has. tighten puts all of them back.
# The file with the old values outlives the run, so that the next restore puts them back even if this one couldn't clean up.
rules() { if [ -n "${scratch-}" ]; then echo "$temp/rules.sql"; else echo "$dir/.alsbot-rules-$tag${server:+-${server#*/}}.sql"; fi; }
relax() {
	old=$(sql mysql -e "select @@global.$1" 2>/dev/null) && [ "$old" != "$2" ] || return 0
	echo "set global $1 = $old;" >>"$(rules)" && sql mysql -e "set global $1 = $2"
}
tighten() { [ ! -s "$(rules)" ] || { sql mysql <"$(rules)" && rm -- "$(rules)"; }; }

# relaxed COMMAND... runs a command, and then tightens the rules that it has relaxed.
relaxed() {
	("$@")
	ended=$?
	tighten && return $ended
}

# start_scratch gives the throw-away server the live server's formats, keys and plugins, if the live server runs.
start_scratch() {
	live sql mysql -e "show global variables where value <> '' and variable_name in ('lower_case_table_names', 'innodb_page_size',
		'innodb_default_row_format', 'innodb_file_per_table', 'partial_revokes', 'plugin_dir', 'plugin_maturity', 'thread_stack',
		'file_key_management_filename', 'file_key_management_filekey', 'file_key_management_encryption_algorithm')" 2>/dev/null |
		awk -F '\t' 'BEGIN { print "[mysqld]" } { print "loose-" $1 "=\"" $2 "\"" }' | serve tee "$scratch/my.cnf" >/dev/null
	set -- "--defaults-file=$scratch/my.cnf" "--datadir=$scratch/server" "--tmpdir=$scratch" --innodb-flush-log-at-trx-commit=0
	if [ "$kind" = mysql ]; then
		set -- "$@" --skip-log-bin --loose-mysqlx=OFF --loose-innodb-redo-log-capacity=32M --secure-file-priv=NULL
		serve mysqld "$@" --initialize-insecure >"$temp/log" 2>&1
	else
		set -- "$@" --innodb-log-file-size=32M --skip-symbolic-links
		serve mariadb-install-db "$@" --skip-test-db --skip-name-resolve ${container_id:+--auth-root-authentication-method=normal} \
			>"$temp/log" 2>&1
	fi || { scratch_failed <"$temp/log"; return; }
	live sql mysql -e "select distinct coalesce(concat('plugin-load-add=', plugin_library), 'loose-mysql-native-password=ON')
		from information_schema.plugins where plugin_status = 'ACTIVE'
			and (plugin_name = 'mysql_native_password' and @@version not like '%MariaDB%'
			or plugin_library is not null and (plugin_name like 'provider%' or plugin_name = 'file_key_management'
				or plugin_type in ('STORAGE ENGINE', 'AUTHENTICATION', 'FTPARSER', 'DATA TYPE', 'FUNCTION')))" 2>/dev/null |
		serve tee -a "$scratch/my.cnf" >/dev/null
	(
		# Without exec, the shell would keep the old output open, and the caller would wait for the server's end.
		exec >/dev/null 2>&1
		serve "$daemon" "$@" --skip-networking "--socket=$scratch/socket" "--pid-file=$scratch/pid" "--log-error=$scratch/log.err" \
			--event-scheduler=OFF
	) &
	tries=3000
	until refusal=$(sql mysql -e 'do 1' 2>&1); do
		kill -0 $! 2>/dev/null || { as_server cat "$scratch/log.err" | scratch_failed; return; }
		# Waiting helps only against the errors from 2000 on, which are about the connection.
		case $refusal in *'ERROR 2'???' '*) tries=$((tries - 1)) ;; *) tries=0 ;; esac
		[ $tries -gt 0 ] || { printf '%s\n' "$refusal" && return 1; }
		sleep 0.1
	done
}

# add_owners gives a throw-away server the accounts that own views and routines. A login without root's rights can't back those up.
add_owners() {
	grep -Eo 'DEFINER=`[^`]+`@`[^`]+`' "$temp/objects.sql" | sort -u |
		sed 's/^DEFINER=\(.*\)/create user if not exists \1; grant all on *.* to \1;/' | sql mysql
}

# scratch_failed prints the log on its input, and fails. It notes if AppArmor may be the cause.
scratch_failed() {
	log=$(cat)
	printf '%s\n' "$log"
	[ -n "$container_id" ] || for profile in "/etc/apparmor.d/$daemon" "/etc/apparmor.d/usr.sbin.$daemon"; do
		case $log in *'Permission denied'*) ! grep -qs '^[^#]*{' "$profile" || note apparmor "$profile" ;; esac
	done
	return 1
}

# part_of PARTS FILE prints the head of a dump and some of its parts. Only tables can move between databases, so the others are
# created apart. A "standin" stands for a view until all tables exist. An "unusable" view named something that was gone, and has
# its definition in a comment of its standin.
# A "default" is one that uses a sequence. It names the live database, so it is set when the table is there.
part_of() {
	decompress <"$2" | awk -v wanted=" $1 " -f backup/mariadb/awk/part_of.awk scratch="${scratch:+yes}"
}
objects_only='default trigger standin event routine view'

# attempt DATABASE OPTION COMMAND... runs the statements that a command prints. OPTION is --force or --skip-force.
# It leaves the errors of single statements in $temp/refused, and fails after any other.
# The client and Docker both end with status 1, so only the answer to a last statement shows that all of them have run.
attempt() {
	{
		(shift 2 && "$@" && printf '\n%s\n' "select 'alsbot-ended';") | sql "$1" "$2" "--init-command=$lenient" 2>&1 >"$temp/answers" ||
			echo "status $?"
	} | sort_errors && { grep -qx alsbot-ended "$temp/answers" || { [ "$2" = --skip-force ] && [ -s "$temp/refused" ]; }; }
}

# play KIND DATABASE COMMAND... is attempt with a note of the given kind for each object that the server refuses.
# With the kind "broken", the first one fails it.
play() (
	about=$1 database=$2 force=--force
	shift 2
	[ "$about" != broken ] || force=--skip-force
	attempt "$database" $force "$@" && blame "$about" "$@" && { [ "$about" != broken ] || [ ! -s "$temp/refused" ]; }
)

# forgive PATTERN removes the errors whose numbers match a pattern from $temp/refused.
forgive() { sed -Ei "/^ERROR ($1) /d" "$temp/refused"; }

# grant COMMAND... runs statements about accounts. A grant on a table, column or routine that isn't there is no error.
grant() { attempt mysql --force "$@" && forgive '1146|1305|1054' && blame skipped "$@"; }

# add_users FILE creates the missing accounts with their grants. An existing account keeps its present rights on a database that is
# in use, and gets back only those on routines, which end with their routine. MySQL's default roles are set when all roles exist.
add_users() {
	names="select concat('note=created ', trim(trailing '@' from concat(user, '@', host))) from mysql.user"
	sql mysql -e "$names" >"$temp/names" && sql mysql -e "select hex(concat(user, '@', host)) from mysql.user" >"$temp/accounts" &&
		decompress <"$1" >"$temp/users" || return
	on=" $(quoted "$name")." used=$(tables_of "$name" 2>/dev/null | head -n 1) awk -f backup/mariadb/awk/missing_users.awk \
		"$temp/accounts" "$temp/users" >"$temp/users.sql" || return
	[ -s "$temp/users.sql" ] || return 0
	# A plugin that checks passwords would refuse every hash.
	relax strict_password_validation 0 && grant cat "$temp/users.sql" && tighten || return
	sql mysql -e "$names" | grep -vFxf "$temp/names"
	return 0
}

# grants_in FILE prints a file's grants on the database. In a file of objects, they follow the end of the dump.
grants_in() { on=" $(quoted "$name")." awk 'index($0, ENVIRON["on"])' "$1"; }

# with_tables DUMP prints a dump's tables. A session keeps the limit of packets that it has begun with, so the server gets its own
# limit back at once.
with_tables() { grep -s max_allowed_packet "$(rules)"; part_of table "$1"; }

# apart [PART] prints the views and routines for a database with another name. The views' owners have no rights there.
apart() {
	part_of "standin routine view ${1-}" "$temp/objects.sql" |
		sed '/^ALTER DATABASE `/d; s/^\(\/\*!50013 \)DEFINER=.* SQL SECURITY DEFINER/\1SQL SECURITY INVOKER/'
}

# try_views finds the views that read a table or column of another database that is gone, before the switch would.
try_views() {
	attempt "$staging" --force apart || return
	grep -E '^ERROR (1146|1049|1054) ' "$temp/refused" | grep -vF -e "'$name." -e "'$name'" -e "'$staging." >"$temp/gone"
	mv -- "$temp/gone" "$temp/refused" && blame broken apart && [ ! -s "$temp/refused" ]
}

# add_neighbours gives a throw-away server the other databases that views read, without their rows.
add_neighbours() {
	live sql mysql -e "select schema_name $other_databases" 2>/dev/null | while IFS= read -r other; do
		{ [ "$other" != "$name" ] && grep -qF "$(quoted "$other")." "$temp/objects.sql"; } || continue
		live dump_database "$other" --no-data --skip-triggers --skip-events --force </dev/null 2>/dev/null >"$temp/other.sql"
		sql mysql -e "create database $(quoted "$other")" </dev/null &&
			attempt "$other" --force part_of 'table standin routine view' "$temp/other.sql"
	done
	return 0
}

# load DUMP USERS loads a dump's tables into a new database, and writes its other objects into a file.
load() { relaxed load_tables "$@"; }
load_tables() {
	: >"$temp/users.sql"
	[ -n "$name" ] || { add_users "$1"; return; }
	[ -z "$2" ] || add_users "$2" || return
	{ part_of "$objects_only" "$1" && grants_in "$temp/users.sql"; } >"$temp/objects.sql" && sql mysql -e "create database $staging" || return
	# A row is twice as large in a dump as in its table.
	relax max_allowed_packet 1073741824 && relax innodb_force_primary_key 0 && play "$(on_refusal)" "$staging" with_tables "$1" || return
	if [ -n "${scratch-}" ]; then
		[ -z "$container_id" ] || [ -n "$2" ] || add_owners || return
		# A throw-away server has no names of time zones.
		sed -i "s/^\(\/\*!50003 SET time_zone  *= \)'[A-Za-z][^']*'/\1'SYSTEM'/" "$temp/objects.sql" && add_neighbours
	else
		[ -n "$partial$beside" ] || try_views
	fi
}

# on_refusal prints the kind of note for an object that the server refuses.
on_refusal() { if [ -n "$partial" ]; then echo left-out; else echo broken; fi; }

# renames FROM TO prints a clause of RENAME TABLE for each table of a database.
renames() {
	tables_of "$1" >"$temp/tables" &&
		from=$(quoted "$1") to=$(quoted "$2") awk '{ print ENVIRON["from"] "." $0 " to " ENVIRON["to"] "." $0 "," }' "$temp/tables"
}

views_of() { sql "$1" -e "select $(quoting table_name) from information_schema.tables
	where table_schema = database() and table_type = 'VIEW'"; }
# comments FILE... prints the dump's own comments, without those in the bodies of routines.
comments() { awk '/^DELIMITER / { body = $2 == ";;" } !body && /^-- /' "$@"; }
views_in() { comments "$1" | sed -n 's/^-- Final view structure for view //p' && unusable_in "$1"; }
unusable_in() { comments "$1" | sed -En 's/^-- failed on view ((`[^`]*`)+): .*/\1/p'; }
# unusable_views FILE prints those views three times, because they may read each other.
unusable_views() { comments "$1" "$1" "$1" | sed -En 's/^-- failed on view (`[^`]*`)+: CREATE (.*)/CREATE OR REPLACE \2;/p'; }

# gently PARTS FILE prints views so that a live view stays if the new one is refused.
gently() { part_of "$1" "$2" | sed '/^\/\*!50001 DROP \(VIEW\|TABLE\) /d; s/^\/\*!50001 CREATE /&OR REPLACE /'; }

# move_tables FROM TO OBJECTS moves the live tables to the database TO, and those of FROM to the live name, in one statement.
# If FROM is empty, the tables stay. A table with a trigger can't move. The unusable views of OBJECTS are created before the move,
# because the tables that they lack may be among those that leave.
move_tables() {
	[ "$1" = "$staging" ] || attempt "$name" --force unusable_views "$3" || return
	: >"$temp/renames"
	: >"$temp/tables"
	[ -z "$1" ] || { renames "$name" "$2" && renames "$1" "$name"; } >"$temp/renames" || return
	{
		sql "$name" -e "select concat('drop trigger ', $(quoting trigger_name), ';') from information_schema.triggers
			where event_object_schema = database()" || return
		views_of "$name" | grep -Fxf "$temp/tables" | sed 's/.*/drop view &;/'
		sed '1s/^/rename table /; $s/,$/;/' "$temp/renames"
	} >"$temp/exchange.sql"
	end_sessions
	sql "$name" "--init-command=$lenient" <"$temp/exchange.sql" >/dev/null
}

# replace_objects KIND FILE replaces the live database's events, routines and views by those of a file, and creates its triggers.
# The grants come before the views, whose owners need them. The views that the file lacks are dropped last, when nothing can fail.
replace_objects() {
	sql "$name" -e "
		select concat('drop event ', $(quoting event_name), ';') from information_schema.events where cast(event_schema as binary) = database();
		select concat('drop ', routine_type, ' ', $(quoting routine_name), ';') from information_schema.routines
			where cast(routine_schema as binary) = database() and routine_type in ('FUNCTION', 'PROCEDURE')" >"$temp/exchange.sql" &&
		sql "$name" "--init-command=$lenient" <"$temp/exchange.sql" && allow_functions "$2" || return
	play "$1" "$name" part_of 'default trigger standin event routine' "$2" && grant grants_of "$2" &&
		play "$1" "$name" part_of view "$2" || return
	views_in "$2" >"$temp/views"
	views_of "$name" >"$temp/present" && grep -vFxf "$temp/views" "$temp/present" | sed 's/.*/drop view &;/' | sql "$name" || return
	unusable_in "$2" | grep -vFxf "$temp/present" | sed 's/`//g; s/.*/note=left-out view &: it names something that is gone/'
}

# grants_of FILE prints what follows the dump's real end. A routine may have any line in its body.
grants_of() { awk '/^-- Dump completed/ { count = 0; next } { lines[++count] = $0 }
	END { for (i = 1; i <= count; i++) print lines[i] }' "$1"; }

# allow_functions FILE lets a server with a binary log accept the functions of a file. They may be older than that log.
allow_functions() { ! grep -q '^CREATE .*FUNCTION ' "$1" || [ "$(sql mysql -e 'select @@log_bin')" != 1 ] ||
	relax log_bin_trust_function_creators 1; }

end_sessions() {
	sql "$name" -e "select concat('kill ', id, ';') from information_schema.processlist
		where cast(db as binary) = database() and id <> connection_id() and user <> 'system user'" | sql mysql --force >/dev/null 2>&1
}

# is_free fails if a session of another database keeps a live table in use. That would stop the switch halfway.
is_free() {
	end_sessions
	tables_of "$name" | sed '1s/^/set lock_wait_timeout = 10; lock tables /; s/$/ write,/; $s/,$//' |
		sql "$name" 2>&1 | grep -q '^ERROR 1205 ' ||
		return 0
	echo 'an open transaction of another session uses its tables' && return 1
}

# save_objects FILE writes the live database's views, triggers, routines and events, and the grants that end with a routine.
# It goes on after errors, since a damaged database is the reason for a restore. It fails if a view or a trigger would be lost.
save_objects() {
	dump_database "$name" --no-data --force 2>/dev/null >"$temp/live.sql"
	part_of "$objects_only" "$temp/live.sql" >"$temp/saving.sql" && dump_users 2>/dev/null >"$temp/all.sql" || return
	needed=$(sql "$name" -e "select count(*) + (select count(*) from information_schema.triggers where event_object_schema = database())
		from information_schema.tables where table_schema = database() and table_type = 'VIEW'") || return
	if [ "$(grep -cE '^(-- failed on view |/\*!50001 VIEW |/\*!50003 CREATE\*/|CREATE .*TRIGGER )' "$temp/saving.sql")" -lt "$needed" ]; then
		immovable '[0-9]+' && echo "the live views and triggers couldn't be saved"
		return 1
	fi
	awk '/ ON (PROCEDURE|FUNCTION) /' "$temp/all.sql" >"$temp/grants.sql"
	{
		cat -- "$temp/saving.sql" && grants_in "$temp/grants.sql"
		[ -n "$(tables_of "$name" 2>&1)" ] || echo "$no_tables"
	} >"$1" && sync -- "$1"
}

# switch FROM KEPT [ASIDE] puts the database FROM under the live name. The live tables move to the database KEPT, and the live
# database's other objects into a file, which has the ID of the run as KEPT has.
switch() { [ -z "$name" ] || relaxed exchange "$@"; }
exchange() {
	saved=$dir/before-restore-$run.sql
	[ -z "${scratch-}" ] || saved=$temp/before.sql
	incoming=$1 objects=$temp/objects.sql no_tables='-- This database had no tables.' refused=$(on_refusal)
	if [ "$1" != "$staging" ]; then
		# An undo brings back all that it can. The restore that is undone may have ended before it moved the tables.
		objects=$dir/before-restore-${1##*_}.sql refused=left-out
		[ -r "$objects" ] || { echo "$objects is missing" && return 1; }
		has_taken "$1" "$objects" || incoming=
	fi
	existed=yes
	! sql mysql -e "create database $(quoted "$name")" 2>/dev/null || existed=
	! immovable "$corrupt" | grep . && is_free && save_objects "$saved" && sql mysql -e "create database $(quoted "$2")" || return
	: >"$temp/notes"
	if ! { move_tables "$incoming" "$2" "$objects" && replace_objects "$refused" "$objects" >"$temp/notes"; }; then
		grep '^note=broken ' "$temp/notes"
		go_back "$1" "$2" "${3-}" >"$temp/notes" && ! grep -q '^note=left-out ' "$temp/notes" && drop_empty "$2" && rm -- "$saved"
		[ -n "$existed" ] || drop_empty "$name"
		return 1
	fi
	cat "$temp/notes"
	# The file is the only place that still has an object that was left out.
	drop_empty "$1" && { grep -q '^note=left-out ' "$temp/notes" || rm -- "$objects"; }
	[ -n "$existed" ] || { drop_empty "$2" && rm -- "$saved"; }
	return 0
}

# go_back FROM KEPT ASIDE takes back a switch that has failed. If the tables haven't moved, it only adds the triggers and views that
# are gone. The tables of a backup may have got new rows while they were live, so they go to the database ASIDE, and stay.
go_back() {
	if has_taken "$2" "$saved"; then
		[ "$1" != "$staging" ] || [ -z "$3" ] || ! sql mysql -e "create database $(quoted "$3")" || { note aside "$3" && set -- "$3" "$2"; }
		move_tables "$2" "$1" "$saved" && replace_objects left-out "$saved"
	elif [ -z "$incoming" ]; then
		move_tables '' '' "$saved" && replace_objects left-out "$saved"
	else
		attempt "$name" --force gently 'trigger view' "$saved" && forgive 1359 && blame left-out gently 'trigger view' "$saved"
	fi
}

# has_taken KEPT OBJECTS reports whether all tables that a switch has found under the live name are in the database KEPT.
has_taken() { [ -n "$(tables_of "$1" 2>&1)" ] || [ "$(tail -n 1 "$2")" = "$no_tables" ]; }

drop_empty() { remaining=$(tables_of "$1") && [ -z "$remaining" ] && sql mysql -e "drop database $(quoted "$1")"; }

# set_beside NAME moves the loaded tables into a new database, and adds the views and routines that work there.
# The servers can't keep out an account whose rights cover all databases, or all that match a pattern.
set_beside() { relaxed fill_beside "$@"; }
fill_beside() {
	renames "$staging" "$1" >"$temp/renames" && sql mysql -e "create database $(quoted "$1")" || return
	sed '1s/^/rename table /; $s/,$/;/' "$temp/renames" | sql mysql || { drop_empty "$1"; return 1; }
	allow_functions "$temp/objects.sql" && play left-out "$1" apart default || return
	sql "$1" -e "select concat('note=reader ', trim(trailing '@' from concat(user, '@', host))) from (
		select user, host from mysql.db where select_priv = 'Y' and cast(database() as binary) like db
		union select user, host from mysql.user where select_priv = 'Y' and super_priv = 'N' and user not like 'mysql.%') a"
}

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
	tighten
	tightened=$?
	sweep
	ours="regexp '^alsbot_loading_[a-z0-9]{10}\$'"
	sql mysql -e "select concat('kill ', id, ';') from information_schema.processlist where db $ours" | sql mysql --force 2>/dev/null
	drops=$(sql mysql -e "select concat('drop database ', schema_name, ';') from information_schema.schemata where schema_name $ours") &&
		echo "$drops" | sql mysql && return $tightened
}

exists() { sql mysql -e "select count(*) from information_schema.schemata where lower(hex(schema_name)) = '$(hex "$name")'"; }
drop_database() { sql mysql -e "drop database if exists $(quoted "$name")" && rm -f -- "$dir/before-restore-$run.sql"; }

# fill_in_place DUMP loads a dump with the rights of the application's user, who can create no other database. Its objects then belong
# to that user. A table marks the database until the load is complete. After a failure, the database is empty again.
fill_in_place() {
	decompress <"$1" >/dev/null && sql "$name" -e 'create table alsbot_unfinished (n int primary key)' || return
	{ decompress <"$1" && echo 'drop table alsbot_unfinished;'; } | sed -E '/^(CREATE|\/\*!5)/s/DEFINER=[^ *]+//; /^GRANT /d' |
		sql "$name" && return
	{
		views_of "$name" | sed 's/.*/drop view &;/'
		tables_of "$name" | grep -v alsbot_unfinished | sed 's/.*/set foreign_key_checks = 0; drop table &;/'
		echo 'drop table alsbot_unfinished;'
	} >"$temp/undo.sql" && sql "$name" <"$temp/undo.sql"
	return 1
}
