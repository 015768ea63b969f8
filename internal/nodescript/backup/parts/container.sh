# The functions that reach a server in one of Docker's containers. The name of such a server is docker/NAME.
# Each kind of server adds the functions has_server, logins, greet, look_inside and end_own_sessions.
#
# Each call becomes one process inside, and all pipes stay on the host. PostgreSQL is process 1 of its container, so it would take
# an orphan that fails for one of its own processes, and end all sessions.
# shellcheck disable=SC2154,SC2034,SC2016 # The files before and after this one share the variables, and the container expands its own.
patience='' mark=alsbot rights=full

# docker_is_on has to be asked first, because a call would start a Docker that is off, and its containers with it.
docker_is_on() { [ -S /run/docker.sock ] && systemctl -q is-active docker.service snap.docker.dockerd.service 2>/dev/null; }

# run_docker ARGUMENT... gives up after $patience seconds, if that is set. ask_docker is for a quick question.
run_docker() { as root ${patience:+timeout "$patience"} "$(PATH=$PATH:/snap/bin command -v docker)" -H unix:///run/docker.sock "$@"; }
ask_docker() (patience=10 && run_docker "$@")

# state_of NAME|ID prints "STATE ID START IMAGE" of a container. Without a container, it prints "off", "silent" or "absent".
state_of() {
	docker_is_on || { echo off && return; }
	found=$(ask_docker container inspect --format '{{.Name}} {{.State.Status}} {{.Id}} {{.State.StartedAt}} {{.Image}}' "$1" 2>/dev/null)
	# Docker also takes the beginning of an ID, so an absent "db" can match another container.
	case $?:$found in
	"0:/$1 "* | 0:*" $1 "*" sha256:"*) echo "${found#* }" ;;
	124:*) echo silent ;;
	*) if ask_docker ps -q >/dev/null 2>&1; then echo absent; else echo silent; fi ;;
	esac
}

# inside [NAME=VALUE...] COMMAND... runs a program in the live container, or in the throw-away one. It takes all of its input.
# The password never leaves the container: sudo would write an argument into the journal.
# A blank line goes before the input. Docker 26 sometimes loses the end of an empty input, and the program then waits for ever.
inside() (
	[ -z "${scratch-}" ] || container_id=$throwaway login_account=- login_variable=-
	{ echo && cat; } 2>/dev/null | run_docker exec -i -e "ALSBOT_MARK=$mark" "--user=${login_account#-}" "$container_id" sh -c '
		read -r _
		unset PGHOST PGHOSTADDR PGPORT PGSERVICE PGCLUSTER PGCLIENTENCODING PGTZ PGDATESTYLE secret
		[ "$0" = none ] || eval "secret=\$$0"
		case $0 in *_FILE) [ -r "$secret" ] || { echo "$0 names no readable file" >&2; exit 1; }; IFS= read -r secret <"$secret" ;; esac
		[ -z "$secret" ] || export PGPASSWORD="$secret" MYSQL_PWD="$secret"
		exec env LC_ALL=C "PATH=$PATH:/usr/sbin" "$@"' "$(echo "$login_variable" | grep -Ex '[A-Z_]+' || echo none)" "$@"
)

# fact KEYS prints the values that container_facts.sh has found for a pattern of keys. first_fact KEYS DEFAULT prints only one.
fact() { printf '%s\n' "$container_facts" | sed -En "s/^($1)=//p"; }
first_fact() { fact "$1" | grep -m 1 . || echo "$2"; }

# log_in chooses the first login with a superuser's rights, or else the first that works. $refusal has the error of a password.
# logins prints "ACCOUNT VARIABLE NAME" for each: the container's account, the password's variable, and the server's user.
# A dash stands for the default account, or for no password. greet prints "greeting=full|limited open|closed VERSION".
log_in() {
	chosen='' refusal='' stale='' first_error=''
	while read -r login_account login_variable login_name; do
		answer=$(greet 2>&1 </dev/null) || [ $? != 124 ] || { refusal='no answer in time' && break; }
		greeting=$(printf '%s\n' "$answer" | sed -En 's/^greeting=((full|limited) (open|closed) [0-9][^ ]*)$/\1/p' | head -n 1)
		case $greeting:$login_variable in
		full*) chosen="$greeting $login_account $login_variable $login_name" && break ;;
		limited*) chosen=${chosen:-$greeting $login_account $login_variable $login_name} ;;
		:-) first_error=${first_error:-$answer} ;;
		*) refusal=${refusal:-$answer} ;;
		esac
		case $answer in *'ERROR 1045 '* | *'password authentication failed'*) stale=${stale:-${login_variable#-}} ;; esac
	done <<LOGINS
$(logins | awk '!seen[$0]++')
LOGINS
	refusal=$(printf '%s\n' "${refusal:-$first_error}" | grep -v '^sudo' | head -n 1 | sed 's/.* failed: *//' | cut -b 1-400)
	[ -n "$chosen" ] && read -r rights network version login_account login_variable login_name <<LOGIN
$chosen
LOGIN
}

# connect finds the container of $server, and logs in. If it fails, $state says why. From here on, only the container's ID is used.
connect() {
	read -r state container_id started image <<STATE
$(state_of "${server#docker/}")
STATE
	[ "$state" = running ] || return
	# shellcheck disable=SC2046 # The file's text comes in quotes.
	container_facts=$(run_docker exec "$container_id" sh -c $(cat backup/parts/container_facts.sh) 2>&1)
	case $? in
	0) state=foreign ;;
	124) state=hung ;;
	*) state=closed refusal=$(printf '%s\n' "$container_facts" | tail -n 1 | sed 's/.*process: //' | cut -b 1-400) ;;
	esac
	[ "$(fact setup)" = '' ] || state=starting
	[ $state = foreign ] && has_server && state=refused && log_in || return
	# At a container's first start, its entrypoint runs a server without a port for a while, and then stops it.
	state=starting
	[ "$network $(first_fact entrypoint ended)" != 'closed running' ] && state=online && choose_dialect
}

# look_in_containers FOLDER WORD... prints the server of each word FOLDER:NAME. A Docker that hangs is asked only once.
look_in_containers() {
	folder=$1 patience=20 is_silent=''
	for word; do
		[ "${word#"$folder":}" != "$word" ] || continue
		kind=$folder server=docker/${word#*:} state=silent refusal='' data=''
		[ -n "$is_silent" ] || ! connect || data=$(data_dir 2>/dev/null)
		describe "$server" "$state" "$data"
		case $state in
		silent) is_silent=yes ;;
		absent) ask_docker ps --format 'neighbour={{.Names}}' 2>/dev/null | head -n 50 ;;
		refused | closed) say refusal "$refusal" ;;
		online)
			say login "$rights ${stale:--} $login_account $login_variable $login_name"
			# What a container prints must not pass for a fact about the host, or about another server.
			look_inside | grep -E -e '^(version|socket|database|folder|refusal|count|tables|note|more)=' \
				-e '^(replication|readonly|source|stalled|detail|behind|follower|logged|group|subscription|idle|slot)='
			;;
		esac
	done </dev/null
}
