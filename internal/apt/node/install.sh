# Installs exactly the approved versions, or nothing. Each argument after $1 is NAME=VERSION, with a + in front if the package is
# new. $1 is "check", which changes nothing, "download", which is safe to end, or "install".
mode=$1
shift
approved=$* waited=''

# Waits for as long as the node's DPkg::Lock::Timeout says, or else for five minutes.
wait_for_lock() {
  holder=$(lock_holder)
  [ -n "$holder" ] || return 0
  waited=yes
  echo "Waiting for dpkg's lock, which process $holder holds."
  patience=$(apt-config shell seconds DPkg::Lock::Timeout | sed -n "s/^seconds='\([0-9][0-9]*\)'$/\1/p")
  deadline=$(($(date +%s) + ${patience:-300}))
  while [ -n "$holder" ]; do
    [ "$(date +%s)" -lt $deadline ] || stop lock "$holder"
    sleep 1
    holder=$(lock_holder)
  done
}

# Sets $missing to the approved versions that aren't there yet, and $added to the names of the new packages among them.
find_missing() {
  missing='' added=''
  while read -r version have selection; do
    [ -n "$version" ] || continue
    name=${version%%=*}
    if [ -z "$have" ]; then
      [ "$name" != "${name#+}" ] || stop removed "$name"
      added="$added ${name#+}"
    elif [ "$have" = "${version#*=}" ]; then continue
    elif dpkg --compare-versions "$have" gt "${version#*=}"; then say newer "${name#+}" "$have"; continue
    elif [ "$selection" = hold ]; then stop hold "${name#+}"
    fi
    missing="$missing ${version#+}"
  done <<END
$(printf '%s\n' "$packages" | awk -v approved="$approved" '{ have[$1] = $2 " " $3 } END {
  n = split(approved, list, " ")
  for (i = 1; i <= n; i++) { name = list[i]; sub(/^[+]/, "", name); sub(/=.*/, "", name); print list[i], have[name] } }')
END
}

# Stops unless the same command, simulated, installs exactly what is missing.
require_same_plan() {
  if ! trial=$(simulate $missing); then
    gone=$(printf '%s\n' "$trial" | sed -n "s/^E: Version '\(.*\)' for '\(.*\)' was not found/\2=\1/p; s/^E: Unable to locate package //p")
    [ -z "$gone" ] || stop gone $gone
    stop simulation "$(complaint "$trial")"
  fi
  differing=$({ versions "$trial"; printf '%s\n' $missing; printf '%s\n' "$trial" | awk '$1 == "Remv" { print $2 }'; } | sort | uniq -u)
  [ -z "$differing" ] || stop differs $differing
}

# The plan has just been checked, and the installation checks it again. So this asks apt only if it has a reason for doubt.
download() {
  [ -z "$waited" ] || { require_same_plan; check_room 1 $missing; } || return
  out=$(unlocked apt-get --download-only $flags install $missing) && return
  require_same_plan
  check_room 1 $missing || return
  printf '%s\n' "$out"
  gone=$(printf '%s\n' "$out" | sed -n 's/.*Failed to fetch [^ ]*\/\([^/_ ]*\)_[^/ ]*  *\(404\|File not found\).*/\1/p')
  [ -z "$gone" ] || stop gone $gone
  stop download "$(complaint "$out")"
}

# apt gives this hook what it is about to do, while it holds its locks, and doesn't start dpkg if the hook fails. After an empty
# line, each line is "NAME OLD COMPARISON NEW ACTION". apt finds a hook's settings by its first word.
hook='alsbot_hook () { awk "$ALSBOT_HOOK"; }; alsbot_hook'
hook_program='
  BEGIN { n = split(ENVIRON["ALSBOT_APPROVED"], list, " "); for (i = 1; i <= n; i++) { sub(/:[^=:]*=/, "=", list[i]); ok[list[i]] = 1 } }
  NR == 1 { understood = $0 == "VERSION 2" }
  actions && ($3 == ">" || $5 == "**REMOVE**" || !(($1 "=" $4) in ok)) { print "apt:problem differs " $1 "=" $4; refused = 1 }
  $0 == "" { actions = 1 }
  END { exit refused || !understood }'

install_missing() {
  automatic=$(root apt-mark showauto) || stop dpkg
  automatic=$(echo $automatic) before=$packages
  root touch "$own/installing"
  root_env LC_ALL=C LANGUAGE= DEBIAN_FRONTEND=noninteractive APT_LISTCHANGES_FRONTEND=none APT_LISTBUGS_FRONTEND=none \
    UCF_FORCE_CONFFOLD=1 NEEDRESTART_SUSPEND=1 "ALSBOT_APPROVED=$missing" "ALSBOT_HOOK=$hook_program" \
    apt-get -q $dirs $flags -o DPkg::Lock::Timeout=60 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold \
    -o "DPkg::Pre-Install-Pkgs::=$hook" -o DPkg::Tools::Options::alsbot_hook::Version=2 install $missing 2>&1
  status=$?
  echo
  list_packages
  restore_marks
  printf '%s\n' "$before" "$packages" | cut -d ' ' -f 1,2,4 | sort | uniq -u | cut -d ' ' -f 1 | uniq | each changed
  root find /etc/ \( -name '*.dpkg-dist' -o -name '*.ucf-dist' \) -cnewer "$own/installing" 2>/dev/null | sort | each kept
  if left=$(unfinished); then stop $left; fi
  [ $status = 0 ] || stop install
  find_missing
  [ -z "$missing" ] || stop missing $missing
  root find "$own/cache/archives" -name '*.deb' -delete || :
}

# apt marks a package that is named as installed by hand. It would then never remove an old kernel.
restore_marks() {
  set -- $added
  for version in $missing; do
    if among "${version%%=*}" "$automatic"; then set -- "$@" "${version%%=*}"; fi
  done
  [ $# = 0 ] || root apt-mark auto "$@" >/dev/null || say marks-lost
}

if [ "$mode" = check ]; then
  holder=$(lock_holder)
  # After a failed refresh the earlier lists stay, and the download decides.
  [ -z "$approved" ] || refresh 600 >/dev/null
else
  wait_for_lock
fi
list_packages
if [ -n "$holder" ]; then
  # Another program is changing the packages. The download waits for it, and checks what it leaves.
  say lock "$holder"
  say end
  exit
fi
if left=$(unfinished); then stop $left; fi
find_missing
if [ -n "$missing" ]; then
  case $mode in
    check) require_same_plan; check_room 1 $missing || exit ;;
    download) download || exit ;;
    install) require_same_plan; check_room 0 $missing && install_missing || exit ;;
  esac
fi
say end
