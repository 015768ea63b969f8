# shellcheck shell=sh
# Prints the lines of service_packages.awk for the running services. It runs as root.
# The file $1 has a line "package NAME" and the paths of each package that matters.
report_services() {
  [ -d /run/systemd/system ] || return 0
  (
    set +f
    systemctl show --property=Id,ExecStart -- '*.service' 2>/dev/null | sed 's/^/unit:/'
    cd /proc/ || exit
    grep -sH '' [0-9]*/cgroup
    grep -sHE '^[^ ]+ ..x. [^/]*/' [0-9]*/maps
    grep -sHaz -m 2 '^/' [0-9]*/cmdline | tr '\n\0' '?\n'
  ) | awk -f apt/awk/service_packages.awk "$1" -
}
