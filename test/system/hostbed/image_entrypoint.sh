#!/bin/sh
# Sets up an empty volume from the variables of the official images, with a server that has no port. Then the real server becomes
# process 1. The variable HOLD keeps the first server running until the file /tmp/go exists.
set -eu
echo 'entrypoint: starting'

# value NAME... prints the first of some variables that is set, or that names a file.
value() {
	for name; do
		env | sed -n "s/^$name=//p" | grep . && return
		file=$(env | sed -n "s/^${name}_FILE=//p" | grep .) && cat "$file" && return
	done
	return 0
}
either() { value "MARIADB_$1" "MYSQL_$1"; }
hold() { until [ -z "${HOLD-}" ] || [ -e /tmp/go ]; do sleep 0.1; done; }

set_up_postgresql() (
	user=$(value POSTGRES_USER) database=$(value POSTGRES_DB) password=$(value POSTGRES_PASSWORD)
	export PGUSER="${user:-postgres}" PGPASSWORD="$password" PGHOST=/run/postgresql
	# shellcheck disable=SC2086 # The variable has several options.
	printf '%s\n' "$password" | initdb --no-sync -U "$PGUSER" --pwfile=/dev/stdin ${POSTGRES_INITDB_ARGS-}
	printf '%s\n' "listen_addresses = '*'" "unix_socket_directories = '/var/run/postgresql'" >>"$PGDATA/postgresql.conf"
	echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
	pg_ctl -w -o '-c listen_addresses=' start
	[ "${database:-$PGUSER}" = postgres ] || createdb "${database:-$PGUSER}"
	hold
	pg_ctl -w stop
)

set_up_mysql() (
	[ "$1" != mysqld ] || "$@" --initialize-insecure
	[ "$1" = mysqld ] || mariadb-install-db --rpm --skip-test-db --auth-root-authentication-method=normal
	"$@" --skip-networking &
	until "${1%d}" -h localhost -u root -e 'do 1' 2>/dev/null; do kill -0 $! && sleep 0.1 || exit; done
	hold
	root=$(either ROOT_PASSWORD) password=$(either PASSWORD)
	user=$(either USER) database=$(either DATABASE)
	[ -z "$(either RANDOM_ROOT_PASSWORD)" ] || { root=$(cat /proc/sys/kernel/random/uuid) && echo "GENERATED ROOT PASSWORD: $root"; }
	{
		echo "set sql_mode = NO_BACKSLASH_ESCAPES; drop user if exists root@'127.0.0.1', root@'::1', root@'$(hostname)';"
		printf '%s\n' "alter user root@localhost identified by '$root'; create user root identified by '$root';"
		echo "grant all on *.* to root with grant option;"
		[ -z "$database" ] || echo "create database \`$database\`;"
		[ -z "$user" ] || printf '%s\n' "create user '$user' identified by '$password'; grant all on \`$database\`.* to '$user';"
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
