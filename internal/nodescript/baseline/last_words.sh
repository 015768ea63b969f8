#: name alsbot-last-words
# shellcheck shell=sh
# Prints the end of the journal of the unit $1, or of the log of a container or a site. The lines of such a log begin with "| ".
# $2 limits the entries of a site to those of the last that many minutes.
#: as root

export DOCKER_HOST=unix:///run/docker.sock PATH="$PATH:/snap/bin"

# A site without an error log has the log of what listens on its port.
case $1 in *.site)
  # shellcheck disable=SC2046
  printf '%s\n' $(cat baseline/perl/servers.pl) $(cat baseline/perl/error_log.pl) |
    timeout 20 perl - "${1%.site}" "${2-}" 2>/dev/null && exit
  server=$(ss -Hlnt --cgroup 2>/dev/null | sed -nE 's,.*:(80|443) .*/([^/ ]+[.]service).*,\2,p' | head -n 1)
  case $server in docker.service | snap.docker.dockerd.service)
    server=$(timeout 10 docker ps --format '{{.Names}} {{.Ports}}' | sed -nE 's/ .*:(80|443)->.*/.container/p' | head -n 1) ;;
  esac
  [ -n "$server" ] || exit 0
  set -- "$server" ;;
esac

case $1 in
  *.container)
    systemctl -q is-active docker.service snap.docker.dockerd.service || exit 0
    # A container that Docker couldn't start has written nothing about that.
    {
      timeout 10 docker logs --tail 19 "${1%.container}" &&
        timeout 10 docker inspect --type container --format '{{.State.Error}}' "${1%.container}"
    } 2>&1 | sed -n 's/^./| &/p' ;;
  *) journalctl --no-pager --quiet --lines 20 --unit "$1" ;;
esac
