# The functions that back up a database of MariaDB or MySQL, or the users with their grants.
# shellcheck disable=SC2154 # The files before this one set the variables.

measure() {
	[ -n "$name" ] || return 0
	# The dumper's own lists obey sql_select_limit, so it would leave out tables, columns or routines without an error.
	limit=$(sql "$name" -e "select @@global.sql_select_limit from dual where @@global.sql_select_limit < 1000000" 2>/dev/null)
	[ -z "$limit" ] || [ -z "$(sql "$name" -e "select 1 from information_schema.tables
		where table_schema = database() having count(*) > $limit;
		select 1 from information_schema.columns where table_schema = database() and ordinal_position > $limit;
		select 1 from information_schema.routines where routine_schema = database() having count(*) > $limit" 2>/dev/null)" ] ||
			fail limit "$limit"
	say unpacked "$(sql "$name" -e "select sum(data_length + index_length) $own_tables" 2>/dev/null)"
	say contents "$(count_rows 2>/dev/null </dev/null)"
	choose_history
	choose_parts "$@"
}

# choose_history sets $history to the option that saves the old versions of rows. The dumper can't do that for a table that is
# versioned by transaction, and then fails.
choose_history() {
	history=
	versioned=$(sql "$name" -e "select concat('note=history ', table_name) $own_tables and table_type = 'SYSTEM VERSIONED'" 2>/dev/null)
	[ -n "$versioned" ] || return 0

	obstacles=$(sql "$name" -e "select @@system_versioning_insert_history from dual where false; select 1 from information_schema.columns
		where table_schema = database() and data_type = 'bigint' and generation_expression = 'ROW START'" 2>&1)
	if [ -z "$obstacles" ] && client "$dumper" --help | grep -q -e --dump-history; then history=--dump-history; else notes "$versioned"; fi
}

# tables leaves out those that only show the rows of other tables.
tables() {
	[ -z "$name" ] || sql "$name" -e "select concat($(quoting table_name), '\tnote=table ', table_name) $own_tables
		and table_type not in ('SEQUENCE', 'TEMPORARY') and upper(coalesce(engine, '')) not in ('MRG_MYISAM', 'FEDERATED', 'SPIDER')"
}

save() {
	: >"$temp/overrun"
	write_file dump
	cat "$temp/overrun"
}

# dump leaves out all routines if the login may not read one of them, because the dumper would save nothing.
dump() {
	[ -n "$name" ] || { packed dump_users; return; }

	# shellcheck disable=SC2086 # $history is one option, or none.
	set -- $history
	if [ "$rights" = limited ]; then
		routines='from information_schema.routines where routine_schema = database()'
		lacking=$(sql "$name" -e "select concat('note=routine ', routine_name) $routines
			and exists (select 1 $routines and routine_definition is null)") || return
		[ -z "$lacking" ] || { printf '%s\n' "$lacking" >&2 && set -- "$@" --skip-routines; }
	fi

	if [ -s "$temp/apart" ]; then dump_in_parts "$@"; else packed dump_database "$name" "$@"; fi
}

# inspect reads a whole dump. The servers would load one that is cut between two tables without an error.
# grep drops the rows, which awk would take much longer to read.
inspect() {
	{ decompress <"$1" && echo complete; } | $yielding grep -a '^[^(I]' | saved=$temp/saved awk -v users="${name:+no}" '
		users != "no" && /^CREATE / || /^-- Table structure for table / && !seen[$0]++ { count++ }
		/^-- Dumping data for table / { print substr($0, 27) >ENVIRON["saved"] }
		{ before = last; last = $0 }
		END { if (last != "complete" || before !~ /^-- Dump completed/) { print "its end is missing"; exit 1 }; printf "count=%d\n", count }'
}
