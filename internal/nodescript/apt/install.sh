#: name apt-install
# Installs exactly the approved versions, or nothing. Each argument after $1 is NAME=VERSION, with a + in front if the package is
# new. $1 is "check", which changes nothing, "download", which is safe to end, or "install".
# With --keep="SET NAME…", a download also keeps the installed versions of those packages.
# With --fresh, a check refreshes the lists even if they are only minutes old.
# With --no-room-check, a download doesn't ask for the room that the installation needs.
# The status is 3 if the installation has failed, and no package is unfinished or lacks a dependency.
. apt/parts/shell.sh
. apt/parts/apt.sh
. apt/parts/refresh.sh
. apt/parts/pins.sh
. apt/parts/hook.sh
. apt/parts/change.sh
. apt/parts/kept.sh

mode=$1 keep='' fresh=600 checks_room=yes
shift
while :; do
  case $1 in
    --keep=*) keep=${1#*=} ;;
    --fresh) fresh=0 ;;
    --no-room-check) checks_room='' ;;
    *) break ;;
  esac
  shift
done
approved=$*
hide_pins

has_room() { [ -z "$checks_room" ] || check_room "$@"; }

# Sets $missing to the approved versions that aren't there yet, and $added to the names of the new packages among them.
find_missing() {
  missing='' added=''
  for_lines note_missing "$(feed "$packages" awk -v approved="$approved" '{ have[$1] = $2 " " $3 } END {
    n = split(approved, list, " ")
    for (i = 1; i <= n; i++) { name = list[i]; sub(/^[+]/, "", name); sub(/=.*/, "", name); print list[i], have[name] } }')"
}
note_missing() {
  version=$1 have=$2 selection=$3 name=${1%%=*}
  if [ -z "$have" ]; then
    [ "$name" != "${name#+}" ] || stop removed "$name"
    added="$added ${name#+}"
  elif [ "$have" = "${version#*=}" ]; then return
  elif dpkg --compare-versions "$have" gt "${version#*=}"; then say newer "${name#+}" "$have"; return
  elif [ "$selection" = hold ]; then stop hold "${name#+}"
  fi
  missing="$missing ${version#+}"
}

# Stops unless the same command, simulated, installs exactly what is missing.
require_same_plan() {
  if ! simulate $missing; then
    gone=$(printf '%s\n' "$trial" | sed -n "s/^E: Version '\(.*\)' for '\(.*\)' was not found/\2=\1/p; s/^E: Unable to locate package //p")
    [ -z "$gone" ] || stop gone $gone
    stop simulation "$(complaint "$trial")"
  fi
  differing=$removes
  for version in $installs; do among "$version" "$missing" || differing="$differing $version"; done
  for version in $missing; do among "$version" "$installs" || differing="$differing $version"; done
  [ -z "$differing" ] || stop differs $(printf '%s\n' $differing | sort)
}

# The plan has just been checked, and the installation checks it again. So this asks apt only if it has a reason for doubt.
download() {
  [ -z "$waited" ] || { require_same_plan; has_room 1 $missing; } || return
  out=$(unlocked apt-get --download-only $flags install $missing) && return
  require_same_plan
  has_room 1 $missing || return
  printf '%s\n' "$out"
  gone=$(printf '%s\n' "$out" | sed -n 's/.*Failed to fetch [^ ]*\/\([^/_ ]*\)_[^/ ]*  *\(404\|File not found\).*/\1/p')
  [ -z "$gone" ] || stop gone $gone
  stop download "$(complaint "$out")"
}

# If dpkg refuses one package, apt stops, and leaves those that it has unpacked unusable. This configures them, with the approved
# versions that they need. It doesn't touch a node on which a package has failed halfway.
finish_unpacked() {
  case $packages in *' half-installed '* | *' half-configured '*) return 1 ;; esac
  ! is_whole || return 0
  change_packages "$missing" install $flags --fix-broken install
  # If one of them needs the refused version, apt has failed again, and dpkg can still configure the others.
  [ $status = 0 ] || { unasked dpkg --force-confdef --force-confold --configure --pending; list_packages; }
  is_whole
}
is_whole() { ! is_unfinished && (unlocked apt-get check >/dev/null); }

install_missing() {
  change_packages "$missing" install $flags install $missing
  failure=$status whole=''
  if [ $failure != 0 ] && finish_unpacked; then whole=yes; fi
  restore_marks "$missing" $added
  if is_unfinished; then stop $left; fi
  [ -z "$whole" ] || { say problem install; exit 3; }
  [ $failure = 0 ] || stop install
  find_missing
  [ -z "$missing" ] || stop missing $missing
  lift_pins $approved
  root find "$own/cache/archives" -name '*.deb' -delete || :
}

keep_debs() {
  root_script "$@" <<'SCRIPT'
  {
    . apt/parts/package.sh
    . apt/parts/services.sh
    . apt/parts/keep.sh
  } </dev/null
SCRIPT
}

# Keeps the packages that are about to be replaced. The installation goes on whatever comes of that, and has the first claim on the room.
keep_old() {
  set -- "$kept_sets/${keep%% *}"
  for version in $missing; do
    if among "${version%%=*}" "$keep"; then set -- "$@" "${version%%=*}"; fi
  done
  [ $# != 1 ] || return 0
  # The set of an earlier try may be the only way back by now, and this try adds little to it.
  if [ -d "$1" ]; then (keep_debs "$native" "$@" 2>&1); return 0; fi
  report=$(keep_debs "$native" "$@" 2>&1)
  if ! has_room 0 $missing >/dev/null; then
    root rm -rf "$1"
    report=$(printf '%s\n' "$report" | sed 's/^\(apt:keep .*\) kept$/\1 full/')
  fi
  printf '%s\n' "$report"
}

if [ "$mode" = check ]; then
  find_lock_holder
  # After a failed refresh the earlier lists stay, and the download decides.
  [ -z "$approved" ] || refresh $fresh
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
if is_unfinished; then stop $left; fi
find_missing
if [ -n "$missing" ]; then
  case $mode in
    check) require_same_plan; has_room 1 $missing || exit ;;
    download) download || exit; [ -z "$keep" ] || keep_old ;;
    install) require_same_plan; has_room 0 $missing && install_missing || exit ;;
  esac
fi
say end
