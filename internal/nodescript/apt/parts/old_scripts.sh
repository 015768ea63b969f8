# Follows oldcode.sh and users.sh, and finds the services that may still run the modules which an update has replaced. An interpreter
# reads its modules and doesn't map them, so /proc doesn't show which ones a service uses.
# Lists are split on purpose, the format of dpkg-query is quoted, and other parts set further variables.
# shellcheck shell=sh disable=SC2016,SC2034,SC2046,SC2086,SC2154

# Prints a line "restart UNIT" for each such service that belongs to no package, or to one that depends on the updated package.
# $1 has the lines of list_modules. It leaves out a service that it isn't safe to restart, because nothing proves the need for a reboot.
find_old_scripts() {
  [ -n "$1" ] && [ -d /run/systemd/system ] || return 0
  interpreters=$(printf '%s\n' "$1" | awk '!seen[$4]++ { all = all "|" $4 } END { print substr(all, 2) }')
  users=$(list_users | report_users)
  own_units="alsbot.service $(printf '%s\n' "$users" | awk '$6 == "alsbot" { printf "%s ", $5 }')"

  owners=$(for unit in $(printf '%s\n' "$users" | awk '$4 == "unit" && NF > 7 && !said[$5]++ { print $5 }'); do
    if ! show_unit "$unit" || [ "$active" != active ]; then continue; fi
    echo owner "$unit" $(owners_of "${fragment:--}" "/etc/init.d/${unit%.service}")
  done)
  [ -n "$owners" ] || return 0

  needs=$(dpkg-query -W -f 'package ${Package} ${Provides} needs ${Depends}, ${Pre-Depends}\n')
  for unit in $(printf '%s\n' "$1" "$owners" "$needs" "$users" | awk -f apt/awk/old_scripts.awk); do
    runs_this=0
    if grep -qsF "/$unit" /proc/self/cgroup; then runs_this=1; fi
    judge_unit "$unit" $runs_this , - | grep '^restart '
  done
}
