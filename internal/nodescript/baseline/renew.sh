#: name alsbot-renew
# shellcheck shell=sh
# Orders the restart of some units, and doesn't wait for it. A unit that somebody has just stopped stays stopped.
# An argument NAME.container restarts that container, and waits for a while, because Docker's client can't only order that.
#: as root
export DOCKER_HOST=unix:///run/docker.sock PATH="$PATH:/snap/bin"

for unit; do
  shift
  case $unit in
    *.container) timeout 50 docker restart "${unit%.container}" & ;;
    *) set -- "$@" "$unit" ;;
  esac
done

[ $# = 0 ] || systemctl try-restart --no-block -- "$@"
wait
