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
	notes "$(sql "$name" -e "select concat('note=history ', table_name) $own_tables and table_type = 'SYSTEM VERSIONED'" 2>/dev/null)"
}

# tables leaves out those that only show the rows of other tables.
tables() {
	[ -z "$name" ] || sql "$name" -e "select concat($(quoting table_name), '\tnote=table ', table_name) $own_tables
		and table_type not in ('SEQUENCE', 'TEMPORARY') and upper(coalesce(engine, '')) not in ('MRG_MYISAM', 'FEDERATED', 'SPIDER')"
}

# dump leaves out all routines if the login may not read one of them, because the dumper would save nothing.
dump() {
	set --
	if [ "$rights" = limited ]; then
		routines='from information_schema.routines where routine_schema = database()'
		lacking=$(sql "$name" -e "select concat('note=routine ', routine_name) $routines
			and exists (select 1 $routines and routine_definition is null)") || return
		[ -z "$lacking" ] || { printf '%s\n' "$lacking" >&2 && set -- --skip-routines; }
	fi
	rm -f -- "$temp/dumped"
	{ if [ -z "$name" ]; then dump_users; else dump_database "$name" "$@"; fi && : >"$temp/dumped"; } | gzip && [ -e "$temp/dumped" ]
}

# inspect reads a whole dump. The servers would load one that is cut between two tables without an error.
inspect() {
	{ gzip -dc <"$1" && echo complete; } | cut -b 1-300 | saved=$temp/saved awk -v users="${name:+no}" '
		users != "no" && /^CREATE / || /^-- Table structure for table / { count++ }
		/^-- Dumping data for table / { print substr($0, 27) >ENVIRON["saved"] }
		{ before = last; last = $0 }
		END { if (last != "complete" || before !~ /^-- Dump completed/) { print "its end is missing"; exit 1 }; printf "count=%d\n", count }'
}
