# The functions that print Docker's volumes, containers and networks, with the labels that Compose has given them.
# They print no variable of a container, and no other label.
# shellcheck disable=SC2046,SC2016 # The lists have several words, and Docker expands its own variables.

# inspect TYPE FORMAT NAME... tolerates what has been removed since it was listed.
inspect() {
	[ $# -gt 2 ] || return 0
	said=$(type=$1 && shift && ask_docker "$type" inspect --format "$@" 2>&1) || case $said in *[Nn]"o such $1"*) ;; *) return 1 ;; esac
	printf '%s\n' "$said" | sed -n '/^[a-z]*=/p'
}

# labels NAME... prints the template for some labels of Compose.
labels() { for label; do printf '{{urlquery (index . "com.docker.compose.%s")}} ' "$label"; done; }

list_docker() {
	if ! docker_is_on; then
		for volume in var/lib/docker/volumes/*/_data; do [ ! -d "$volume" ] || say volume "/$volume"; done
		for container in var/lib/docker/containers/*; do [ ! -d "$container" ] || { say docker off && break; }; done
		return 0
	fi
	volumes=$(ask_docker volume ls -q) && ids=$(ask_docker ps -q && ask_docker ps -qn 300) || return
	# Other options of a volume may have a password.
	format='volume={{urlquery .Mountpoint}}{{with .Options}}{{println}}device={{urlquery (index . "device")}}{{end}}'
	format=$format'{{with .Labels}}{{println}}owner='$(labels project volume)'{{end}}'
	inspect volume "$format" $(echo "$volumes" | grep -vEx '[0-9a-f]{64}') || return
	format='container={{.Name}} {{.State.Pid}} {{urlquery .Config.Image}} {{.State.Status}} {{.Created}}'
	format=$format'{{with .Config.Labels}}{{println}}stack='
	format=$format$(labels project service oneoff project.working_dir project.config_files project.environment_file)'{{end}}'
	format=$format'{{range $name, $_ := .NetworkSettings.Networks}}{{println}}joined={{urlquery $name}}{{end}}'
	format=$format'{{range .Mounts}}{{println}}mount={{urlquery .Source}} {{urlquery .Destination}} {{.Type}} {{.RW}}{{end}}'
	inspect container "$format" $(echo "$ids" | sort -u)
}

# list_stacks also prints the networks and the places. Its arguments are those of places.pl.
list_stacks() {
	facts=$(exec 2>/dev/null && list_docker &&
		{ ! docker_is_on || ask_docker network ls --format 'network={{urlquery .Name}} {{urlquery (.Label "com.docker.compose.project")}}'; }) ||
		facts=docker=silent
	facts=$(printf '%s\n' "$facts" && printf '%s\n' "$facts" | as root timeout -s KILL 30 perl -e $(cat backup/perl/walk.pl) \
		-e $(cat backup/perl/stack_files.pl) -e $(cat backup/perl/places.pl) -- "$@" | sed 's/^complete=/placed=/')
	printf '%s\n' "$facts"
}

# add_stack_servers adds a word to $server for each container of a stack in which list_stacks has found a database server.
add_stack_servers() {
	for word in $(printf '%s\n' "$facts" | awk -F '[= ]' '
		$1 == "container" { name = $2 }
		$1 == "stack" && $4 == "False" { is_of_stack[name] = 1 }
		$1 == "process" && is_of_stack[$3] && $2 ~ /^post/ { print "postgresql:" substr($3, 2) }
		$1 == "process" && is_of_stack[$3] && $2 ~ /^(mariadbd|mysqld)$/ { print "mariadb:" substr($3, 2) }'); do
		case " $server " in *" $word "*) ;; *) server="$server $word" ;; esac
	done
}
