# These functions of read.sh report a node's release, its installed packages, and what still runs old code.
# Lists and patterns lack quotes on purpose, awk's programs are quoted, and other parts share the variables.
# shellcheck disable=SC2016,SC2034,SC2086,SC2116,SC2154

# Sets $system, $number and $codename to the node's distribution, and to the version and the name of its release. $release has the first two.
find_release() {
  system='' number='' codename='' file=/etc/os-release
  [ -e $file ] || file=/etc/lsb-release
  while IFS='=' read -r key value || [ -n "$key" ]; do
    value=${value#\"}
    case $key in
      ID | DISTRIB_ID) system=${value%\"} ;;
      VERSION_ID | DISTRIB_RELEASE) number=${value%\"} ;;
      VERSION_CODENAME) codename=${value%\"} ;;
    esac
  done 2>/dev/null <$file
  release="$system $number"
}

describe_node() {
  find_release
  say release $release
  say architecture "$native"
  list_files=1 replaced=''
  find_old_code
  if has_line_with 'file ' "$old"; then
    replaced=$(of_class file "$old")
    old=$(printf '%s\n' "$old" | grep -v '^file ')
  fi
  report_old_code
  find_reboot_need
  say reboot "$need"
  read -r boot 2>/dev/null </proc/sys/kernel/random/boot_id
  say boot "$boot"
  find_lock_holder
  list_packages
  if [ -n "$holder" ]; then say lock "$holder"; elif is_unfinished; then say problem $left; fi
  # The source of an installed package matters only if some code doesn't run yet, or if that source is named.
  (feed "$packages" awk -v mode="$mode" -v named=" $named " -v suspect=" $suspect " -v waits="${replaced:+yes}${need%% *}" '
    { matters = waits ~ /yes/ || index(named, " " ($5 ~ /^linux-(signed|meta)/ ? "linux" : $5) " ") }
    { asked = mode == "proof" || mode == "inventory" || index(named, " " $1 " ") || index(suspect, " " $1 "=") }
    asked { print "apt:have", $1, $2, $3, $4 (matters ? " " $5 : "") }')
  report_stale_sources
  report_unmatched
  find_unattended
  [ -z "$unattended" ] || say unattended
  report_pin_stamp
  # Where logind kills a login's processes, a step leaves its login with busctl as root. So only a node that forbids that is at risk.
  if [ -n "${XDG_SESSION_ID-}" ] && [ "$(busctl --timeout=5 get-property org.freedesktop.login1 /org/freedesktop/login1 \
    org.freedesktop.login1.Manager KillUserProcesses 2>/dev/null)" = 'b true' ]; then
    root busctl --version >/dev/null 2>&1 || say logout-kills
  fi
}

# Reports the sources of the files in $replaced, and of the packages that ask for a reboot. A library has its version in its name.
report_stale_sources() {
  set --
  for file in $replaced; do set -- "$@" "*$file" "*$file.*" "*${file%.so}-[0-9]*.so*"; done
  owners=''
  [ $# = 0 ] || owners=$(dpkg-query -S "$@" 2>/dev/null | sed '/diversion /d; s/: .*//; s/,//g; s/:[^ ]*//g')
  case $need in 'yes packages '*) owners="$owners ${need#yes packages }" ;; esac
  case $need in yes*) find_new_microcode; owners="$owners$unloaded" ;; esac
  [ -n "$owners" ] || return 0
  printf '%s\n' "$packages" | awk -v owners=" $(echo $owners) " '
    { sub(/:.*/, "", $1) }
    index(owners, " " $1 " ") && !said[$5]++ { print "apt:stale", $5 }'
}
