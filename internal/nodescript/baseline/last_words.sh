#: name alsbot-last-words
# shellcheck shell=sh
# Prints the end of the journal of the unit $1, or of the log of a container. The lines of a container begin with "| ".
#: as root

case $1 in
  *.container)
    systemctl -q is-active docker.service snap.docker.dockerd.service || exit 0
    export DOCKER_HOST=unix:///run/docker.sock PATH="$PATH:/snap/bin"
    # A container that Docker couldn't start has written nothing about that.
    {
      timeout 10 docker logs --tail 19 "${1%.container}" &&
        timeout 10 docker inspect --type container --format '{{.State.Error}}' "${1%.container}"
    } 2>&1 | sed -n 's/^./| &/p' ;;
  *) journalctl --no-pager --quiet --lines 20 --unit "$1" ;;
esac
