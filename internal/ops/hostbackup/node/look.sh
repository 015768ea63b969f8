# Prints the state of the backup directory. Each argument is a kind of source whose servers and databases are listed too.
# shellcheck disable=SC2154 # common.sh sets the variables.
must sudo as root true
real=$(readlink -m -- "$dir")
say real "$real"
if [ -e "$real" ] && { [ ! -d "$real" ] || [ ! -w "$real" ]; }; then say writable no; fi
mount_of "$real"
say local "$(local_dir)"
say room "$(room "$(local_dir)")"
say homeroom "$(room "$HOME")"

# A line "server=KIND NAME STATE ROOM" is followed by that server's "refusal=TEXT" or "database=HEX_NAME OPEN".
list() {
	if said=$("$@" 2>&1); then printf '%s\n' "$said" | grep '^database='; else say refusal "$(complaint "$said")"; fi
}
postgresql() {
	as root pg_lsclusters -h 2>/dev/null | while read -r version name _ state _ data _; do
		state=${state%%,*}
		[ "$state" = online ] || ! grep -Eqs '^ *(manual|disabled)' "/etc/postgresql/$version/$name/start.conf" || state=retired
		say server "postgresql $version/$name $state $(room "$data")"
		[ "$state" != online ] || list as postgres env -i PATH=/usr/bin:/bin "PGCLUSTER=$version/$name" psql -XAtw -d template1 -c "
			select 'database=' || encode(convert_to(datname, 'SQL_ASCII'), 'hex') || ' ' || datallowconn
			from pg_database where datname not in ('template0', 'template1') order by datname" </dev/null
	done
}
mariadb() {
	command -v mariadbd >/dev/null || return
	data=$(as root env mariadb --protocol=socket -NBe 'select @@datadir' 2>/dev/null)
	say server "mariadb - online $(room "${data:-/var/lib/mysql}")"
	list as root env mariadb --protocol=socket -NBe "
		select concat('database=', hex(schema_name), ' true') from information_schema.schemata
		where binary schema_name not in ('mysql', 'sys', 'information_schema', 'performance_schema', '#mysql50#lost+found') order by 1"
}
for kind; do
	case $kind in postgresql | mariadb) "$kind" ;; esac
done
say complete yes
