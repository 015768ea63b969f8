# These functions serve the scripts that change a node's packages.
# Lists are split on purpose, and other parts set and read further variables.
# shellcheck disable=SC2016,SC2034,SC2046,SC2086,SC2116,SC2154
waited=''

# Waits for as long as the node's DPkg::Lock::Timeout says, or else for five minutes.
wait_for_lock() {
  find_lock_holder
  [ -n "$holder" ] || return 0
  waited=yes
  echo "Waiting for dpkg's lock, which process $holder holds."
  patience=$(apt-config shell seconds DPkg::Lock::Timeout | sed -n "s/^seconds='\([0-9][0-9]*\)'$/\1/p")
  deadline=$(($(date +%s) + ${patience:-300}))
  while [ -n "$holder" ]; do
    [ "$(date +%s)" -lt $deadline ] || stop lock "$holder"
    sleep 1
    find_lock_holder
  done
}

# Runs env as root, with the settings that keep packages from asking questions.
unasked() {
  (root_env LC_ALL=C LANGUAGE= DEBIAN_FRONTEND=noninteractive APT_LISTCHANGES_FRONTEND=none APT_LISTBUGS_FRONTEND=none \
    UCF_FORCE_CONFFOLD=1 NEEDRESTART_SUSPEND=1 "$@" 2>&1)
}

# Prints the running services through which alsbot may have come in: the SSH servers, and the VPNs.
list_ways_in() {
  [ ! -d /run/systemd/system ] || $sudo systemctl list-units --plain --no-legend --type=service --state=active -- ${ALSBOT_LOGIN_SERVICE-} \
    ssh.service dropbear.service tailscaled.service 'openvpn*' 'wg-quick@*' 'strongswan*' 'tinc*' zerotier-one.service netbird.service \
    2>/dev/null | cut -d ' ' -f 1
}

# Starts those of some such services that a package has stopped. alsbot couldn't log in to do that.
reopen_ways_in() {
  [ $# != 0 ] || return 0
  open=$(list_ways_in)
  for way_in; do
    if has_line_with "$way_in$newline" "$open$newline"; then continue; fi
    echo "Starting $way_in, which the installation has stopped."
    root systemctl start --no-block -- "$way_in" 2>&1
  done
}

# Runs apt-get with the arguments after $2, sets $status, and reports what has changed. Local config files stay.
# $1 has the approved NAME=VERSION, and $2 is "install" or "undo".
change_packages() {
  approved_versions=$1 change=$2 before=$packages
  shift 2
  automatic=$($sudo apt-mark showauto $architectures) || stop dpkg
  ways_in=$(list_ways_in)
  root touch "$own/installing"
  unasked "ALSBOT_APPROVED=$approved_versions" "ALSBOT_CHANGE=$change" "ALSBOT_HOOK=$hook_program" \
    apt-get -q $dirs -o DPkg::Lock::Timeout=60 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold \
    -o "DPkg::Pre-Install-Pkgs::=$hook" -o DPkg::Tools::Options::alsbot_hook::Version=2 "$@"
  status=$?
  echo
  reopen_ways_in $ways_in
  list_packages
  (feed "$before$newline$packages" awk '
    NF { name[NR] = $1; state[NR] = $1 " " $2 " " $4; lists[state[NR]]++ }
    END { for (i = 1; i <= NR; i++) if (lists[state[i]] == 1 && !said[name[i]]++) print "apt:changed", name[i] }')
  beside=$($sudo find /etc/ \( -name '*.dpkg-dist' -o -name '*.ucf-dist' \) ! -empty -cnewer "$own/installing" 2>/dev/null)
  [ -z "$beside" ] || printf '%s\n' "$beside" | sort | each kept
}

# apt marks a package that is named as installed by hand. It would then never remove an old kernel.
# $1 has the NAME=VERSION that apt was given. The other arguments are the names of new packages.
restore_marks() {
  given=$1
  shift
  for version in $given; do
    if has_line_with "${version%%=*}$newline" "$automatic$newline"; then set -- "$@" "${version%%=*}"; fi
  done
  [ $# = 0 ] || root apt-mark $architectures auto "$@" >/dev/null || say marks-lost
}
