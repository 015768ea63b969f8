# The functions that the actions need for a server in a container, in addition to those of container.sh.
# shellcheck disable=SC2154,SC2034 # The files before and after this one share the variables.
throwaway=alsbot-rehearsal-$tag-$run-$$-db

say_state() { say container "$1 $kind ${server#docker/}"; }

# enter_container FLAGS logs in if the server is in a container. It marks the sessions that follow, so that release can end them.
# With "await" among the flags, the server has just been started, and gets some minutes.
enter_container() {
	[ "${server%%/*}" = docker ] || return 0
	patience=60 refusal=''
	case $1 in *await*) tries=120 ;; *) tries=1 ;; esac
	until connect </dev/null; do
		case $state in starting | refused) tries=$((tries - 1)) ;; *) tries=0 ;; esac
		[ $tries -gt 0 ] || { say_state "$state" && container_id='' && fail container "$refusal"; }
		sleep 1
	done
	patience='' mark=alsbot-$tag
	watch_container </dev/null 2>/dev/null &
}

# family PID prints the IDs of a process and of its descendants.
# It reads the processes only once, because its own subshells may be descendants too, and each new reading would find more of them.
family() {
	echo "$1"
	parents=${2-$(grep -s '^PPid:' /proc/[0-9]*/status)}
	echo "$parents" | grep ":PPid:.$1\$" | while IFS=/ read -r _ _ child _; do family "$child" "$parents"; done
}

# watch_container ends the script if Docker hangs, or the container is paused, at six checks in a row. A call would wait for ever.
watch_container() {
	strikes=0
	while [ $strikes -lt 6 ]; do
		for _ in $(seq 20); do sleep 0.25 && kill -0 $$ || return; done
		state=$(state_of "$container_id")
		case $state in silent | paused*) strikes=$((strikes + 1)) ;; *) strikes=0 ;; esac
	done
	say_state "${state%% *}"
	# shellcheck disable=SC2046
	as root sh -c 'kill "$@"' kill $(family $$)
}

# explain_failure PROBLEM prints what has happened to the container since the login, if anything has.
explain_failure() {
	# A server ends its sessions a moment before its container stops.
	sleep 2
	state=$(state_of "${server#docker/}")
	case $state in
	"running $container_id $started "*)
		[ -z "${scratch-}" ] || [ "$1" != load ] || state_of "$throwaway" | grep -q '^running ' || say_state interrupted
		;;
	"running $container_id "*) say_state restarted ;;
	running* | created*) say_state recreated ;;
	*) say_state "${state%% *}" ;;
	esac
}

# start_throwaway starts the live container's image without its entrypoint, its variables, its mounts and a network.
# The data goes into an anonymous volume. initdb needs an account that the image knows, and 65534 is nobody.
start_throwaway() {
	run_docker run --detach --rm --pull never --name "$throwaway" --network none --user 65534:65534 --no-healthcheck \
		--log-driver none --stop-signal KILL --volume "$scratch" --workdir "$scratch" --entrypoint sleep "$image" 604800
}

# remove_containers PREFIX removes the containers whose names begin like that, with their anonymous volumes.
# Docker may be removing one already, so only its list counts.
remove_containers() (
	patience=300
	for _ in $(seq 100); do
		docker_is_on && left=$(ask_docker ps -aq --filter "name=^/?$1" 2>/dev/null) || return
		[ -n "$left" ] || return 0
		# shellcheck disable=SC2086
		run_docker rm --force --volumes $left >/dev/null 2>&1 || sleep 1
	done
	return 1
)

# release ends what any run has left of its work on the container. The end of `docker exec` doesn't end the program inside.
release() {
	docker_is_on || return 0
	remove_containers "alsbot-rehearsal-$tag-" || return
	patience=30
	connect || case $state in silent | hung | paused | refused | closed) return 1 ;; *) return 0 ;; esac
	end_own_sessions "alsbot-$tag"
}
