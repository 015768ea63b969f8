# This text runs inside a container, and prints what a login needs. Of a password, it prints only the name of its variable.
# It starts no other process.
for program in initdb mariadb mariadbd mysqld; do
	IFS=:
	for folder in $PATH /usr/sbin /usr/lib/postgresql/*/bin; do
		[ ! -x "$folder/$program" ] || echo "$program=$folder"
	done
	unset IFS
done

# The images take each value from a variable, or from the file that a variable with the ending _FILE names.
for product in POSTGRESQL POSTGRES MARIADB MYSQL; do
	for key in USER USERNAME ROOT_USER PASSWORD ROOT_PASSWORD POSTGRES_PASSWORD; do
		for variable in "${product}_${key}_FILE" "${product}_$key"; do
			eval "value=\${$variable-}"
			[ -n "$value" ] || continue
			case $variable in
			*PASSWORD*) value=$variable ;;
			*_FILE) file=$value && IFS= read -r value <"$file" ;;
			esac
			printf '%s=%s\n' "${product}_$key" "$value"
		done
	done
done

# A container in the host's network also sees the names of other servers' sockets, but doesn't have their files.
while read -r _ _ _ flags _ _ _ socket; do
	case $flags:$socket in 00010000:/*/.s.PGSQL.*) [ ! -S "$socket" ] || echo "socket=$socket" ;; esac
done </proc/net/unix

for process in /proc/[0-9]*; do
	read -r program <"$process/comm" || continue
	case $program in sh | bash | docker-entry* | setup.sh) read -r words <"$process/cmdline" ;; *) continue ;; esac
	case $words in *docker-entrypoint[.]sh*) echo entrypoint=running ;; */bitnami/scripts/*/setup[.]sh*) echo setup=running ;; esac
done
echo complete=yes
