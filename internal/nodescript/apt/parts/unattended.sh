# Sets $unattended if unattended-upgrades is on.
# shellcheck disable=SC2034
find_unattended() {
  unattended=''
  command -v unattended-upgrade >/dev/null || return 0
  case $(apt-config shell on APT::Periodic::Unattended-Upgrade) in *"='"[1-9a]*) unattended=yes ;; esac
}
