# The functions that parts/container.sh needs for MariaDB and MySQL.
# shellcheck disable=SC2154,SC2034,SC2016 # The files before and after this one share the variables, and the container expands its own.

has_server() {
	if [ -n "$(fact mariadb)" ]; then shell=mariadb; else shell=mysql; fi
	[ -n "$(fact 'mariadbd|mysqld')" ]
}

# logins tries root without a password too, for a login by the socket or by the container's option files.
logins() {
	user=$(first_fact '(MARIADB|MYSQL)_ROOT_USER' root)
	for variable in $(fact '(MARIADB|MYSQL)_ROOT_PASSWORD') -; do printf '%s\n' "- $variable $user"; done
	user=$(first_fact '(MARIADB|MYSQL)_USER' '')
	[ -z "$user" ] || for variable in $(fact '(MARIADB|MYSQL)_PASSWORD'); do printf '%s\n' "- $variable $user"; done
}

# client_inside PROGRAM ARGUMENT... gives the input only to a program that reads it. Docker would take it from the next command.
client_inside() {
	for word; do
		case $word in -e | "$dumper") inside "$@" </dev/null; return ;; esac
	done
	inside "$@"
}

greet() {
	client "$shell" --connect-timeout=60 -NB -e "select concat_ws(' ', if(count(*), 'greeting=full', 'greeting=limited'),
		if(@@skip_networking, 'closed', 'open'), replace(@@version, ' ', '-'))
		from information_schema.user_privileges where privilege_type = 'SUPER'
			and cast(replace(grantee, '''', '') as binary) = cast(current_user() as binary)"
}

# look_inside also lists the folders of the data, because the server hides the databases on which a user has no rights.
look_inside() {
	look_at_databases
	[ "$rights" = full ] || inside sh -c 'cd "$0" && for folder in */; do echo "folder=${folder%/}"; done' "$data" 2>/dev/null
}

# end_own_sessions MARK ends the clients with that mark. MariaDB then ends their sessions, but MySQL lets one go on waiting for a lock.
end_own_sessions() {
	clients=$(inside sh -c 'cd /proc && for pid in [0-9]*; do
		while read -r line || [ -n "$line" ]; do case $line in *"ALSBOT_MARK=$0"*) echo "$pid" ;; esac; line=; done <"$pid/environ"
	done 2>/dev/null; true' "$1") || return
	for pid in $(printf '%s\n' "$clients" | grep -Ex '[0-9]+'); do
		[ "$kind" = mariadb ] || sql mysql -e "select concat('kill ', id, ';') from information_schema.processlist
			join performance_schema.session_account_connect_attrs on processlist_id = id
			where host = 'localhost' and attr_name = '_pid' and attr_value = '$pid'" | sql mysql --force
		inside sh -c 'kill -s KILL "$0"' "$pid"
	done 2>/dev/null
	return 0
}
