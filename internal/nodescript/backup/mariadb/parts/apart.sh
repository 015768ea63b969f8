# The functions for the tables that one transaction can't dump rightly. They get dumps of their own, which are of the same moment:
#   unsafe  A table without transactions is locked until its dump ends. All such tables share one dump.
#   rough   The dumper prints only 6 digits of a FLOAT. So a table that would lose some gets a dump that reads them as DOUBLE.
#   both    A table can be both.
#
# A dump has to lock an unsafe table itself, because it would queue behind the writers that wait for another session's lock. It then
# waits at a gate, which is a named lock of one further session. That session also locks the rough tables, and ends when all dumps
# have begun. The server ends it after $most_pause seconds, and `timeout` ends the dumps that lock, whatever becomes of this script.
#
# The file has the definitions of these tables, which views may need, then the main dump, and then the tables with their triggers.
# shellcheck disable=SC2154,SC2034,SC2086 # The parts share the variables, and $history is one option or none.
gate=alsbot-$tag-$run

# rough_tables prints the tables in which some value of the type FLOAT would lose digits. If it can't tell, it prints all with that type.
rough_tables() {
	floats="from information_schema.columns join information_schema.tables using (table_schema, table_name)
		where table_schema = database() and table_type <> 'VIEW' and data_type = 'float' group by table_name"
	column=$(quoting column_name)
	checks=$(sql "$name" -e "set group_concat_max_len = 1048576; select concat('select unhex(''', hex(table_name), ''') from ',
		$(quoting table_name), ' where ', group_concat('cast(cast(', $column, ' as char) as float) <> ', $column separator ' or '), ' limit 1;')
		$floats") || return
	[ -z "$checks" ] || printf '%s\n' "$checks" | sql "$name" 2>/dev/null || sql "$name" -e "select table_name $floats"
}

# choose_parts OPTION... writes "unsafe|rough|both TABLE" into $temp/apart. The options are --max-pause=SECONDS with either
# --pause=tables, or --time=tables if the unsafe tables are only timed. Without them, nothing is locked.
choose_parts() {
	most_pause=$(printf '%s\n' "$@" | sed -n 's/^--max-pause=//p')
	case " $* " in *' --time=tables '*) locks_unsafe= ;; *) locks_unsafe=yes ;; esac

	{
		sql "$name" -e "select table_name $own_tables and table_type not in ('SEQUENCE', 'TEMPORARY')
			and upper(engine) in ('MYISAM', 'ARIA', 'MEMORY', 'ARCHIVE', 'CSV')" >"$temp/unsafe" && rough_tables >"$temp/rough"
	} 2>/dev/null </dev/null || say note "uncompared $name"

	# The old versions of rows can't be read as DOUBLE, and each dump takes one of the server's connections.
	printf '%s\n' "$versioned" | sed 's/^note=history //' | grep -vFxf - "$temp/rough" | sort -u | head -n 30 >"$temp/exact"
	{
		grep -vFxf "$temp/exact" "$temp/unsafe" | sed 's/^/unsafe /'
		grep -vFxf "$temp/unsafe" "$temp/exact" | sed 's/^/rough /'
		grep -Fxf "$temp/unsafe" "$temp/exact" | sed 's/^/both /'
	} >"$temp/apart"
	notes "$(grep -vFxf "$temp/exact" "$temp/rough" | sed 's/^/note=float /')"

	[ -n "$most_pause" ] || { notes "$(note_lacks <"$temp/apart")" && : >"$temp/apart"; }
}

# note_lacks prints the notes for lines of $temp/apart whose tables get a plain dump.
note_lacks() { sed -En 'h; s/^(unsafe|both) /note=unlocked /p; g; s/^(rough|both) /note=float /p'; }

# dump_tables LIST OPTION... dumps the tables of a file that has lines like $temp/apart.
dump_tables() {
	list=$1
	shift
	set -- $history --skip-routines --skip-events "$@" -- "$name"
	while IFS= read -r line; do set -- "$@" "${line#* }"; done <"$list"
	run_dumper "$@"
}

is_in_time() { [ $(($(now) - begun)) -lt $((most_pause * 1000)) ]; }

# close_gate starts the session that holds the gate, and fails if that gets no lock on the rough tables in time.
close_gate() {
	begun=$(now)
	: >"$temp/gate"
	rm -f -- "$temp/opening"
	{
		echo "set lock_wait_timeout = $most_pause, @begun = now(6) /*M!100101 , max_statement_time = $most_pause */; do get_lock('$gate', 0);"
		# shellcheck disable=SC2016 # The backquotes are those of SQL.
		sed -n 's/`/``/g; s/^rough \(.*\)/`\1` read,/p' "$temp/apart" | sed '1s/^/lock tables /; $s/,$/;/'
		echo "set wait_timeout = greatest(1, $most_pause - timestampdiff(second, @begun, now(6))); select 'closed';"
		until [ -e "$temp/opening" ] || ! kill -0 $$; do sleep 0.02; done
		echo "select 'opened';"
	} 2>/dev/null | sql "$name" --unbuffered >"$temp/gate" 2>&1 &
	keeper=$!
	until grep -q '^closed$\|^ERROR' "$temp/gate" || ! is_in_time; do sleep 0.02; done
	grep -qx closed "$temp/gate"
}

# open_gate fails if the server has ended that session early.
open_gate() {
	: >"$temp/opening"
	wait $keeper
	grep -qx opened "$temp/gate"
}

# exact_rows TABLE prints the end of the dumper's SELECT that replaces a table's rows by the same ones with all digits.
exact_rows() {
	column=$(quoting column_name)
	sql "$name" -e "set group_concat_max_len = 1048576; select concat('0 union all select ',
		group_concat(if(data_type = 'float', concat('cast(', $column, ' as double)'), $column) order by ordinal_position),
		' from ', max($(quoting table_name)), ' where 1') from information_schema.columns
		where table_schema = database() and lower(hex(table_name)) = '$(hex "$1")'"
}

# prepare_sides writes the list of each further dump into $temp/sides/N, and its condition into N.where.
prepare_sides() {
	sides=$temp/sides number=0
	rm -rf -- "$sides" && mkdir -- "$sides" || return
	grep '^unsafe ' "$temp/apart" >"$sides/0" && echo 1 >"$sides/0.where"
	grep -v '^unsafe ' "$temp/apart" | while IFS= read -r line; do
		number=$((number + 1))
		printf '%s\n' "$line" >"$sides/$number" && exact_rows "${line#* }" </dev/null >"$sides/$number.where" || exit
	done
}
each_side() { for one in "$sides"/*.where; do [ ! -f "$one" ] || echo "${one##*/}"; done | sed 's/[.]where$//'; }
is_rough() { grep -q '^rough ' "$sides/$1"; }

# dump_side NUMBER writes one further dump into NUMBER.dump. It leaves the file NUMBER.whole if that has worked, and NUMBER.ended.
dump_side() {
	side=$sides/$1 where=$(cat "$sides/$1.where")
	if is_rough "$1"; then
		set -- --verbose
	else
		where="$where and (select 1 from (select get_lock('$gate', $most_pause) + release_lock('$gate')) gate)"
		deadline=$((most_pause - ($(now) - begun) / 1000))
		# Under LOCK TABLES, a statement can't name a table twice. The one statement of a rough table locks that by itself.
		if [ "$1" = 0 ]; then set -- --skip-single-transaction --lock-tables; else set -- --skip-single-transaction --skip-lock-tables; fi
	fi

	part=$side.dump
	{ packed dump_tables "$side" "$@" "--where=$where limit 18446744073709551615" 2>"$side.log" && : >"$side.dumped"; } | store &&
		mv -- "$side.dumped" "$side.whole"
	: >"$side.ended"
}

# has_begun PREFIX reports whether a dump with --verbose has started its transaction, or has ended.
has_begun() { [ -e "$1.ended" ] || grep -qs '^-- \(Setting savepoint\|Retrieving table structure\)' "$1.log"; }

# are_sides_ready reports whether each started dump has its transaction, or waits at the gate.
are_sides_ready() {
	awaited=0
	for number in $started_sides; do
		if is_rough "$number"; then
			has_begun "$sides/$number" || return
		elif [ ! -e "$sides/$number.ended" ]; then
			awaited=$((awaited + 1))
		fi
	done
	[ $awaited = 0 ] || [ $awaited = "$(sql "$name" -e "select count(*) from information_schema.processlist
		where state = 'User lock' and info like '%$gate%'")" ]
}

# dump_main OPTION... dumps all that has no dump of its own.
dump_main() {
	while IFS= read -r line; do set -- "$@" "--ignore-table=$name.${line#* }"; done <"$temp/apart"
	packed run_dumper --verbose "$@" -- "$name" 2>"$sides/main.log" && : >"$sides/main.whole"
	: >"$sides/main.ended"
}

# dump_definitions prints the beginning of the file. A table's default may need a sequence.
dump_definitions() {
	sql "$name" -e "select concat('sequence ', table_name) $own_tables and table_type = 'SEQUENCE'" | cat - "$temp/apart" >"$sides/all" &&
		print_character_set "$name" && dump_tables "$sides/all" --no-data --skip-triggers
}

# dump_in_parts OPTION... is dump_database with compression. A further dump that fails is repeated as a plain one, with its notes.
dump_in_parts() {
	prepare_sides && packed dump_definitions </dev/null || return

	started_sides=
	if close_gate; then
		for number in $(each_side); do
			is_rough "$number" || [ -n "$locks_unsafe" ] || continue
			dump_side "$number" </dev/null >/dev/null 2>&1 &
			started_sides="$started_sides $number"
		done
		until are_sides_ready </dev/null || ! is_in_time; do sleep 0.02; done
	else
		# It is better to round the rough tables than to read them at another moment.
		for number in $(each_side); do ! is_rough "$number" || { note_lacks <"$sides/$number" >&2 && rm -- "$sides/$number.where"; }; done
		sed -i '/^rough /d' "$temp/apart"
	fi

	dump_main "$@" </dev/null &
	until has_begun "$sides/main" || ! is_in_time; do sleep 0.02; done
	is_one_moment=
	! is_in_time || is_one_moment=yes
	open_gate || is_one_moment=
	wait
	[ -e "$sides/main.whole" ] || { grep -v '^-- ' "$sides/main.log" >&2; return 1; }

	: >"$sides/rest"
	for number in $(each_side); do
		if [ -n "$is_one_moment" ] && [ -e "$sides/$number.whole" ]; then
			cat -- "$sides/$number.dump" || return
		else
			cat -- "$sides/$number" >>"$sides/rest"
		fi
		rm -f -- "$sides/$number.dump"
	done
	[ ! -s "$sides/rest" ] || dump_rest
}

# dump_rest dumps the tables that weren't locked, and measures how long that takes.
dump_rest() {
	begun=$(now)
	packed dump_tables "$sides/rest" </dev/null || return
	sed 's/^rough /both /' "$sides/rest" | note_lacks >&2
	! grep -qv '^rough ' "$sides/rest" || say overrun "tables $(($(now) - begun))" >"$temp/overrun"
}
