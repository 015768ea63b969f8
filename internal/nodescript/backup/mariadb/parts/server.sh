# The functions that reach a server of MariaDB or MySQL, and read its state. The variable kind says which of the two it is.
# shellcheck disable=SC2154,SC2034,SC2016 # The files before and after this one share the variables, and SQL quotes with back-ticks.
. backup/mariadb/parts/container.sh

# choose_dialect sets the programs, and the settings of each session. Those override the limits that are meant for applications.
choose_dialect() {
	[ -z "$container_id" ] || case $version in *MariaDB*) kind=mariadb ;; *) kind=mysql ;; esac
	session="set lc_messages = 'en_US', autocommit = 1, sql_select_limit = 18446744073709551615, sql_big_selects = 1, wait_timeout = 604800"
	if [ "$kind" = mysql ]; then
		shell=mysql dumper=mysqldump daemon=mysqld sources='show replica status'
		session="$session, sql_mode = '', max_execution_time = 0"
	else
		shell=mariadb dumper=mariadb-dump daemon=mariadbd sources='show all slaves status'
		session="$session, sql_mode = 'NO_AUTO_CREATE_USER', max_statement_time = 0"
	fi
}
choose_dialect

# client PROGRAM ARGUMENT... runs a program against the live server, or against the throw-away one.
# It ends the program after $deadline seconds, if that is set.
client() (
	program=$1
	shift
	set -- --protocol=socket "$@"
	if [ -n "${scratch-}" ]; then
		# MySQL reads the password in .mylogin.cnf despite --no-defaults.
		set -- --no-defaults --user=root --skip-password "--socket=$scratch/socket" "$@"
	elif [ -n "$container_id" ]; then
		set -- --host=localhost "--user=$login_name" "$@"
	fi
	set -- "$program" "$@"
	[ -z "${deadline-}" ] || set -- timeout "$((deadline > 0 ? deadline : 1))" "$@"
	if [ -n "$container_id" ]; then client_inside "$@"; else as root "$@"; fi
)

# sql DATABASE [OPTION...] runs the statements of its input.
sql() (
	database=$1
	shift
	[ "$rights $database${scratch-}" != 'limited mysql' ] || database=information_schema
	client "$shell" --default-character-set=utf8mb4 --max-allowed-packet=1G --binary-mode --comments -NBr \
		--skip-reconnect --skip-force "--init-command=$session" "--database=$database" "$@"
)

quoted() { printf '`%s`' "$(printf %s "$1" | sed 's/`/``/g')"; }
# quoting COLUMN prints the SQL that quotes the name in a column.
quoting() { printf "concat('\`', replace(%s, '\`', '\`\`'), '\`')" "$1"; }
own_tables="from information_schema.tables where table_schema = database() and table_type <> 'VIEW'"
tables_of() { sql "$1" -e "select $(quoting table_name) $own_tables order by table_type <> 'SEQUENCE'"; }
other_databases="from information_schema.schemata
	where cast(schema_name as binary) not in ('mysql', 'sys', 'information_schema', 'performance_schema', '#mysql50#lost+found')"

# count_own_tables counts the tables and views of the database $name. It prints -1 if a load in place has broken off.
count_own_tables() {
	sql "$name" -e "select if(sum(table_name = 'alsbot_unfinished'), -1, count(*)) from information_schema.tables
		where table_schema = database()"
}

# count_rows prints how many rows the database $name has, up to $most_counted of each table, and when its oldest table was created.
count_rows() {
	counts=$(sql "$name" -e "select 'set lock_wait_timeout = 5;'; select concat('select count(*) from (select 1 from ', $(quoting table_name),
		' limit $most_counted) t;') $own_tables and table_type not in ('SEQUENCE', 'TEMPORARY') and upper(engine) not in ('FEDERATED', 'SPIDER');
		select concat('select ', floor(coalesce(unix_timestamp(min(create_time)), 0)), ';') $own_tables") &&
		counts=$(printf '%s\n' "$counts" | sql "$name") && printf '%s\n' "$counts" | sum_but_last
}

data_dir() { sql mysql -e 'select @@datadir'; }

# run_dumper OPTION... -- DATABASE [TABLE...] writes a dump that doesn't choose a database, so loading it can't overwrite another one.
# Most options undo what an option file may have set. The limit in --where overrides the server's sql_select_limit.
run_dumper() {
	if [ "$kind" = mysql ]; then set -- --loose-set-gtid-purged=OFF --loose-source-data=0 "$@"; else set -- --master-data=0 "$@"; fi
	client "$dumper" --opt --default-character-set=utf8mb4 --max-allowed-packet=1G --single-transaction --no-tablespaces \
		--routines --events --triggers --hex-blob --comments --quote-names --tz-utc --skip-databases --skip-no-data \
		--skip-no-create-info --skip-force --skip-order-by-primary '--where=1 limit 18446744073709551615' "$@"
}

print_character_set() {
	sql "$1" -e "select concat('ALTER DATABASE CHARACTER SET ', @@character_set_database, ' COLLATE ', @@collation_database, ';')"
}

# dump_database NAME [OPTION...] dumps a whole database.
dump_database() {
	dumped=$1
	shift
	print_character_set "$dumped" && run_dumper "$@" -- "$dumped"
}

# dump_users writes each account's statements behind a line with its name. All accounts are created before the first grant.
# An account that can't be read gets a note.
dump_users() {
	who="concat($(quoting user), '@', $(quoting host))" role=false prelude='set print_identified_with_as_hex = 1;'
	if [ "$kind" = mariadb ]; then
		who="if(is_role = 'Y', if(user = 'PUBLIC', user, $(quoting user)), $who)" role="is_role = 'Y'" prelude=
	fi
	accounts="from (select $who who, $role is_role, concat('select ''-- account ', hex(concat(user, '@', host)), ''';') mark
		from mysql.user) a"
	sql mysql -e "select '$prelude';
		select concat(mark, if(is_role, concat('select unhex(''', hex(concat('CREATE ROLE ', who)), ''');'),
			concat('show create user ', who, ';'))) $accounts where cast(who as binary) <> 'PUBLIC';
		select concat(mark, 'show grants for ', who, ';') $accounts" >"$temp/show.sql" || return
	{ sql mysql --force <"$temp/show.sql" 2>&1 >"$temp/users" || echo "status $?"; } | sort_errors || return
	blame account cat "$temp/show.sql" >"$temp/blamed"
	# The server itself ignores an account for a host name, if it resolves no names.
	sed -E 's/^note=account (.*): (Can.t find any matching row|There is no such grant).*/note=inactive \1/' "$temp/blamed" >&2
	sed '/^-- /!s/$/;/' "$temp/users" && echo '-- Dump completed'
}

# sort_errors reads a client's errors, followed by "status N" if it has failed. It writes those of single statements into the
# file $temp/refused. It fails after any other error, such as a lost connection or a full disk.
sort_errors() {
	: >"$temp/refused"
	cut -b 1-500 | file=$temp/refused awk '
		/^ERROR [0-9]+ .* at line [0-9]+/ && $2 !~ /^(2...|1021|1053|1114|1205|1290|1317|1927)$/ { print >ENVIRON["file"]; refused = 1; next }
		/^(ERROR|sudo|mariadb|mysql)[ :]/ && !/\[Warning\]/ { print >"/dev/stderr"; fatal = fatal || /^ERROR/ }
		/^(Error response from daemon|Cannot connect to the Docker|read unix|OCI runtime)/ { print >"/dev/stderr"; fatal = 1 }
		/^status [0-9]+$/ { status = $2 }
		END { exit fatal || status > 1 || (status && !refused) }'
}

# blame KIND COMMAND... prints a note for each object in $temp/refused. The command prints the statements again, because an error
# has only the number of its line. The statement about an account is cut before its password.
blame() {
	[ -s "$temp/refused" ] || return 0
	(shift && "$@") | cut -b 1-500 | awk -v kind="$1" -f backup/mariadb/awk/blame.awk "$temp/refused" -
}

# replication prints the facts that replication.go reads.
replication() {
	sql mysql -e "select 'readonly=yes' from dual where @@read_only not in ('0', 'OFF');
		select concat('follower=', host) from information_schema.processlist where command like 'Binlog Dump%'" || return
	channels=$(sql mysql --column-names --vertical -e "$sources") || return
	printf '%s\n' "$channels" | awk '{ value = $0; sub(/^[^:]*: /, "", value) }
		$1 ~ /^(Master|Source)_Host:/ { print "source=" value }
		$1 ~ /^(Slave|Replica)_IO_Running:/ && value != "Yes" { print "stalled=disconnected" }
		$1 ~ /^(Slave|Replica)_SQL_Running:/ && value != "Yes" { print "stalled=paused" }
		$1 ~ /^Last_(IO|SQL)_Error:/ && value != "" { sub(/ Query: .*/, "", value); sub(/.* message: /, "", value);
			print "detail=" substr(value, 1, 300) }
		$1 ~ /^Seconds_Behind_(Master|Source):/ { print "behind=" value }' | without_values
	# Each server knows only some of these statements.
	printf '%s\n' 'show master status;' 'show binary log status;' "select 'group=Galera' from dual where @@wsrep_on;" \
		"select 'group=Group Replication' from performance_schema.replication_group_members where member_state = 'ONLINE' limit 1;" |
		sql mysql --force 2>/dev/null | awk -F '\t' '/^group=/ { print } $3 != "" { print "logged=" $3 }'
}

# unreadable PATTERN prints the live tables that can't be opened, with an error whose number matches a pattern.
unreadable() {
	tables_of "$name" 2>/dev/null | sed 's/.*/select 1 from & limit 0;/' | {
		selects=$(cat)
		printf '%s\n' "$selects" | sql "$name" --force "--init-command=$session, lock_wait_timeout = 1" 2>&1 |
			sed -En "s/^ERROR ($1) .* at line ([0-9]+): .*/\\2/p" | while read -r line; do
			printf '%s\n' "$selects" | sed -n "${line}s/^select 1 from \`\\(.*\\)\` limit 0;/\\1/p"
		done
	}
}
# The server can't rename a table that it can't open for one of these reasons.
corrupt='1712|1812|1877|1932'

# outside prints the live tables of InnoDB that have a directory of their own. MariaDB moves such a table to another database without
# its link to that directory, and has lost it after the next restart.
outside() {
	[ "$kind" = mysql ] || sql "$name" -e "select substring_index(name, '/', -1) from information_schema.innodb_sys_tablespaces
		where cast(substring_index(name, '/', 1) as binary) = cast(convert(database() using filename) as binary)
			and filename like '/%' and locate(@@datadir, filename) <> 1" 2>/dev/null
}

# referrers prints the foreign keys that other databases have to the live tables. Such a key would follow its table out of the database.
referrers() {
	sql "$name" -e "select concat(constraint_name, ' of ', constraint_schema, '.', table_name) from information_schema.referential_constraints
		where cast(unique_constraint_schema as binary) = database() and cast(constraint_schema as binary) <> database()
			and constraint_schema not regexp '(^alsbot_loading|_before_alsbot|_beside_alsbot)_[a-z0-9]{10}\$'
			and referenced_table_name in (select table_name $own_tables)" 2>/dev/null
}

# immovable PATTERN prints a note for each live table that a switch would fail on, or lose.
immovable() { unreadable "$1" | sed 's/^/note=damaged /' && outside | sed 's/^/note=outside /' && referrers | sed 's/^/note=referrer /'; }

look() {
	daemon=$(command -v mariadbd || command -v mysqld) || return 0
	shell=$(command -v mariadb || echo mysql)
	version=$(client "$shell" -NBe "select concat(@@version, ' ', @@version_comment)" 2>/dev/null) ||
		version=$("$daemon" --version 2>/dev/null | sed -n 's/.* Ver //p')
	case $version in *MariaDB*) kind=mariadb ;; '') kind=${daemon##*/} && kind=${kind%d} ;; *) kind=mysql ;; esac
	choose_dialect
	describe - online "$(data_dir 2>/dev/null || echo /var/lib/mysql)"
	look_at_databases
}

look_at_databases() {
	say version "$version"
	list sql mysql -e "select concat('database=', hex(schema_name), ' true') $other_databases order by 1" || return 0
	replication 2>/dev/null || say replication unread
	[ -z "$name" ] || notes "$(immovable "$corrupt")"
}
