#: name alsbot-foresee
# Prints the same as look.sh, and then what decides whether a restart or a boot would succeed.
# The parts use some of its variables for other things, in subshells.
# shellcheck disable=SC2031
. baseline/parts/needs_systemd.sh
#: as root
. baseline/parts/containers.sh
. baseline/parts/exits.sh
. baseline/parts/sites.sh

list_sites "$@" | {
  {
    . baseline/parts/services.sh
    . baseline/parts/firewall.sh
    . baseline/parts/owners.sh
    . baseline/parts/replaced.sh
    . baseline/parts/configs.sh
  } </dev/null
  cat
  echo host:end
}
