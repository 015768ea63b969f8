# shellcheck shell=sh
# Prints a line of JSON for each of Docker's containers that runs, and for the 300 newest. It changes nothing.
# The arguments are put before the command, to gain access to Docker.
list_containers() {
  # A call would start a Docker that is off, and its containers with it.
  [ -S /run/docker.sock ] && systemctl -q is-active docker.service snap.docker.dockerd.service 2>/dev/null || return 0
  echo host:containers
  # Of most labels only the keys are printed, because their values may be secret.
  "$@" timeout 10 sh -s 2>&1 <<'DOCKER'
export DOCKER_HOST=unix:///run/docker.sock PATH="$PATH:/snap/bin"
ids=$(docker ps -q && docker ps -qn 300) || exit
format='{"ID":{{json .ID}},"Name":{{json .Name}},"Restarts":{{.RestartCount}},"Ports":{{json .NetworkSettings.Ports}},'
format=$format'{{with .State}}"Status":{{json .Status}},"PID":{{.Pid}},"Exit":{{.ExitCode}},"OOM":{{.OOMKilled}},"Error":{{json .Error}},'
format=$format'"Started":{{json .StartedAt}},"Finished":{{json .FinishedAt}},{{with .Health}}"Health":{{json .Status}},{{end}}{{end}}'
format=$format'{{with .HostConfig}}"Policy":{{json .RestartPolicy.Name}},"AutoRemove":{{.AutoRemove}},'
format=$format'"Network":{{json .NetworkMode}},{{end}}'
format=$format'"OneOff":{{json (index .Config.Labels "com.docker.compose.oneoff")}},'
format=$format'"Project":{{json (index .Config.Labels "com.docker.compose.project.working_dir")}},'
format=$format'"Labels":[{{if .State.Running}}{{range $key, $value := .Config.Labels}}{{json $key}},{{end}}{{end}}""]}'
[ -z "$ids" ] || found=$(docker inspect --type container --format "$format" $(echo "$ids" | sort -u)) || echo partial
printf '%s\n' "$found"
date '+now %s'
# Docker forgets an exit status at the next start, but remembers its last events.
case $found in *'"Restarts":'[2-9]* | *'"Restarts":1'[0-9]*)
  timeout 2 docker events --since 1 --until "$(date +%s.%N)" --filter type=container --filter event=die \
    --format 'exit {{.Actor.ID}} {{index .Actor.Attributes "exitCode"}}' 2>/dev/null || true ;;
esac
DOCKER
  echo "status $?"
}
