#: name alsbot-replace-start
# Starts the containers that $1 names, with blanks between them. $2 is "" for no more, or "watch" to go on: it then runs the command
# that follows $3, if there is one, and waits until those containers and the ones of the stack $3 have stopped changing.
# It prints "state=NAME STATUS EXIT HEALTH SERVICE START" for each of them, and "steady=yes" unless they kept changing for a minute.
# shellcheck disable=SC2154,SC2034,SC2086 # The parts share the variables, and the lists have several words.
. backup/parts/common.sh
. backup/parts/container.sh
named=$1 watches=$2 stack=$3
shift 3
patience=600

[ -z "$named" ] || must start run_docker start -- $named
[ -n "$watches" ] || exit 0
[ $# = 0 ] || must start as root "$@" </dev/null

[ -z "$stack" ] || named="$named $(ask_docker ps -a --format '{{.Names}}' --filter "label=com.docker.compose.project=$stack" \
	--filter label=com.docker.compose.oneoff=False)"
[ ! -f "$stopped_containers" ] || for one in $named; do sed -i "/^$one\$/d" "$stopped_containers"; done

format='state={{.Name}} {{.State.Status}} {{.State.ExitCode}} {{with .State.Health}}{{.Status}}{{else}}-{{end}}'
format=$format' {{or (index .Config.Labels "com.docker.compose.service") "-"}} {{.State.StartedAt}}'
states() { ask_docker container inspect --format "$format" -- $named; }

before=$(states)
for _ in $(seq 8); do
	sleep 8
	after=$(states) || fail start 'Docker does not answer'
	[ "$after" != "$before" ] || { say steady yes && break; }
	before=$after
done
printf '%s\n' "$after"
