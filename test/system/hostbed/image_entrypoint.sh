#!/bin/bash
# Sets up an empty volume from the variables of the official images, with a server that has no port. Then the real server becomes
# process 1. The variable HOLD keeps the first server running until the file /tmp/go exists.
set -eu
echo 'entrypoint: starting'

# value NAME... prints the first of some variables that is set, or that names a file.
value() {
	for name; do
		file=${name}_FILE
		[ -z "${!name-}" ] || { printf %s "${!name}" && return; }
		[ -z "${!file-}" ] || { cat "${!file}" && return; }
	done
}
hold() { until [ -z "${HOLD-}" ] || [ -e /tmp/go ]; do sleep 0.1; done; }

set_up_postgresql() (
	user=$(value POSTGRES_USER) database=$(value POSTGRES_DB) password=$(value POSTGRES_PASSWORD)
	export PGUSER=${user:-postgres} PGPASSWORD=$password PGHOST=/run/postgresql
	# shellcheck disable=SC2086 # The variable has several options.
	initdb --no-sync -U "$PGUSER" --pwfile=<(printf '%s\n' "$password") ${POSTGRES_INITDB_ARGS-}
	printf '%s\n' "listen_addresses = '*'" "unix_socket_directories = '/var/run/postgresql'" >>"$PGDATA/postgresql.conf"
	echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
	pg_ctl -w -o '-c listen_addresses=' start
	[ "${database:-$PGUSER}" = postgres ] || createdb "${database:-$PGUSER}"
	hold
	pg_ctl -w stop
)

set_up_mysql() (
	if [ "$1" = mysqld ]; then "$@" --initialize-insecure; else mariadb-install-db --rpm --skip-test-db --auth-root-authentication-method=normal; fi
	"$@" --skip-networking &
	until "${1%d}" -h localhost -u root -e 'do 1' 2>/dev/null; do kill -0 $! && sleep 0.1 || exit; done
	hold
	root=$(value {MARIADB,MYSQL}_ROOT_PASSWORD) password=$(value {MARIADB,MYSQL}_PASSWORD)
	user=$(value {MARIADB,MYSQL}_USER) database=$(value {MARIADB,MYSQL}_DATABASE)
	[ -z "$(value {MARIADB,MYSQL}_RANDOM_ROOT_PASSWORD)" ] || { root=random$RANDOM$RANDOM && echo "GENERATED ROOT PASSWORD: $root"; }
	{
		echo "set sql_mode = NO_BACKSLASH_ESCAPES; drop user if exists root@'127.0.0.1', root@'::1', root@'$HOSTNAME';"
		echo "alter user root@localhost identified by '$root'; create user root identified by '$root';"
		echo "grant all on *.* to root with grant option;"
		[ -z "$database" ] || echo "create database \`$database\`;"
		[ -z "$user" ] || echo "create user '$user' identified by '$password'; grant all on \`${database//_/\\_}\`.* to '$user';"
	} | "${1%d}" -h localhost -u root --binary-mode
	kill $!
	wait
)

[ "$(id -u)" != 0 ] || exec start-stop-daemon -S -c 999:999 -n none -a "$0" -- "$@"
case $1 in
postgres) [ -e "$PGDATA/PG_VERSION" ] || set_up_postgresql ;;
*) [ -d /var/lib/mysql/mysql ] || set_up_mysql "$@" ;;
esac
echo 'entrypoint: serving'
exec "$@"
