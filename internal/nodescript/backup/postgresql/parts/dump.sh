# The functions that back up a database of PostgreSQL, or its roles.
# shellcheck disable=SC2154,SC2034 # The files before this one share the variables.

measure() {
	[ -n "$name" ] || return 0
	say unpacked "$(echo "select pg_database_size(:'name')" | sql template1 2>/dev/null)"
	say contents "$(count_rows 2>/dev/null </dev/null)"
}

# tables also lists the tables of extensions that have rows. pg_dump saves those only if their extension asks for it.
tables() {
	[ -z "$name" ] || sql "$name" <<'SQL'
select c.oid || E'\tnote=' || case when e.objid is null then 'table ' else 'extension ' end || c.oid::regclass
from pg_class c left join pg_depend e on e.classid = 'pg_class'::regclass and e.objid = c.oid and e.deptype = 'e'
where c.relkind = 'r' and c.relpersistence <> 't' and c.oid >= 16384
	and case when e.objid is null then true else pg_relation_size(c.oid) > 0 end
SQL
}

save() { write_file dump; }

dump() {
	if [ -z "$name" ]; then
		if [ "$rights" = limited ]; then set -- --no-role-passwords; else set --; fi
		client template1 pg_dumpall -w --roles-only "$@"
		return
	fi

	# Without zstd, pg_dump compresses the rows itself.
	set -- client "$name" pg_dump -w -Fc --lock-wait-timeout=10min
	case $backup_file in *.zst) packed "$@" -Z0 ;; *) "$@" ;; esac
}

# inspect reads a whole dump. Its list of contents alone would be the same if the file was cut.
inspect() {
	if [ -z "$name" ]; then
		tail -n 8 "$1" | grep -qx -- '-- PostgreSQL database cluster dump complete' || { echo 'its end is missing' && return 1; }
		say count "$(grep -c '^CREATE ROLE ' "$1")"
	else
		archive=$1
		decompressed as_server "$bin/pg_restore" -f /dev/null <"$archive" || return
		read_dump -l | awk '/^[0-9]+; 0 [0-9]+ TABLE DATA / { print $3 }' >"$temp/saved" && say count "$(wc -l <"$temp/saved")"
	fi
}
