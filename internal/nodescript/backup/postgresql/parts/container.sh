# The functions that parts/container.sh needs for PostgreSQL.
# shellcheck disable=SC2154,SC2034,SC2016 # The files before and after this one share the variables, and the container expands its own.

# has_server also finds the programs and the socket. Debian's wrappers in /usr/bin aren't used, because they start other processes.
has_server() {
	bin=$(first_fact initdb '')
	socket=$(fact socket | grep -m 1 '[.]5432$' || first_fact socket /var/run/postgresql/.s.PGSQL.5432)
	[ -n "$bin" ]
}

# logins begins with the official image's superuser. In Bitnami's image, the named user is none, and postgres has its own password.
logins() {
	user=$(first_fact 'POSTGRES(QL)?_USER(NAME)?' postgres)
	for variable in - $(fact 'POSTGRES(QL)?_PASSWORD'); do printf '%s\n' "- $variable $user"; done
	for variable in - $(fact 'POSTGRES(QL)?_POSTGRES_PASSWORD'); do echo "- $variable postgres"; done
	echo 'postgres - postgres'
}

# first_role prints the superuser for the throw-away server. From version 16 on, a dump's grants of roles depend on its name.
first_role() { if [ "$rights" = full ]; then printf '%s\n' "$login_name"; else echo postgres; fi; }

# client_inside NAME=VALUE NAME=VALUE PROGRAM ARGUMENT... runs one of the server's own programs.
client_inside() (
	address=$socket role=$login_name
	[ -z "${scratch-}" ] || address=$scratch/.s.PGSQL.5432 role=$(first_role)
	first=$1 second=$2 program=$bin/$3
	shift 3
	inside "$first" "$second" "PGHOST=${address%/*}" "PGPORT=${address##*.}" "PGUSER=$role" "PGAPPNAME=$mark" PGCONNECT_TIMEOUT=60 \
		"$program" "$@"
)

greet() {
	client_inside PGDATABASE=template1 'PGOPTIONS=-c search_path=pg_catalog -c role=none' psql -XAtqw -c "select concat_ws(' ',
		case current_setting('is_superuser') when 'on' then 'greeting=full' else 'greeting=limited' end,
		case current_setting('listen_addresses') when '' then 'closed' else 'open' end, current_setting('server_version_num')::int / 10000)"
}

look_inside() {
	say socket "$socket"
	look_at_databases
}

# end_own_sessions MARK goes through the server, and signals no process. It also removes the lists of pg_restore.
end_own_sessions() {
	echo "select pg_terminate_backend(pid) from pg_stat_activity where application_name = :'mark'" | sql template1 -v "mark=$1" >/dev/null &&
		inside sh -c 'exec rm -rf -- "$0"-*' "/dev/shm/.$1"
}
