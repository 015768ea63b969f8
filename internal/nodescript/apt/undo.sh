#: name apt-undo
# Puts kept versions back, or changes nothing. Each argument after $2 is NAME=OLD=NEW, where OLD is empty for a package that was added.
# $2 has the units that may have failed so often that systemd would refuse to start them. $1 is one of:
#   look   reports the packages, whether their old versions are kept, and the services that they own
#   try    reports what apt would install, and which added packages it would have to remove
#   sweep  as try, and also reports each added package that can go without any other
#   undo   installs the old versions, removes the added packages, and pins the new versions out. It must not be ended
# Lists are split on purpose, other parts set further variables, and the quoted program runs in another shell.
# shellcheck disable=SC2016,SC2046,SC2086,SC2116,SC2154
. apt/parts/shell.sh
. apt/parts/apt.sh
. apt/parts/pins.sh
. apt/parts/between.sh
. apt/parts/hook.sh
. apt/parts/change.sh
. apt/parts/kept.sh

mode=$1 failed_units=$2
shift 2
changes=$* sweeps=''
[ "$mode" != sweep ] || mode=try sweeps=yes

# apt gets no archive, so it can install nothing but the kept debs. Only root can read those.
# Only the classic solver names the packages that would have to go. Without --fix-broken, apt takes no deb while a dependency is unmet.
offline="-y --allow-downgrades -o APT::Solver=internal -o APT::Get::AutomaticRemove=false -o APT::Get::Purge=false
  -o APT::Sandbox::User=root --fix-broken
  -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= -o Dir::Etc::sourcelist=/dev/null -o Dir::Etc::sourceparts=/dev/null"

# Prints "NAME OLD NEW INSTALLED SELECTION STATE" for each change, with "-" for what there isn't.
compare_changes() {
  printf '%s\n' "$packages" | awk -v changes="$changes" '{ have[$1] = $2 " " $3 " " $4 } END {
    n = split(changes, list, " ")
    for (i = 1; i <= n; i++) {
      split(list[i], part, "=")
      print part[1], (part[2] == "" ? "-" : part[2]), part[3], (part[1] in have) ? have[part[1]] : "- - -"
    } }'
}

# Sets $due to the old versions that aren't installed, $added to the added versions that still are, and $back to the new versions
# that are gone. $torn has the packages of $due whose old version dpkg had begun to replace.
find_due() {
  due='' added='' back='' torn=''
  while read -r name old new have selection state; do
    [ -n "$name" ] || continue
    if [ "$have" = "$old" ] && among "$state" '- installed'; then back="$back $name=$new"
    elif [ "$mode" = look ]; then [ "$old" = - ] || due="$due $name=$old"
    elif ! among "$have" "$old $new -"; then stop replaced "$name=$have"
    elif [ "$selection" = hold ]; then stop hold "$name"
    elif [ "$old" = - ]; then added="$added $name=$new"
    else due="$due $name=$old"; fi
    [ "$have $state" != "$old half-installed" ] || torn="$torn $name"
    [ "$mode" != look ] || [ "$have" = - ] || say have "$name" "$have" "$selection" "$state"
  done <<END
$(compare_changes)
END
}

inspect_debs() {
  root_script "$@" <<'SCRIPT'
  {
    . apt/parts/package.sh
    . apt/parts/inspect.sh
  } </dev/null
SCRIPT
}

report_owned_services() {
  root_script "$@" <<'SCRIPT'
  {
    . apt/parts/services.sh
    paths=$(mktemp) || exit
    for version; do
      echo "package ${version%%=*}"
      dpkg-query -L "${version%%=*}" || dpkg-query -L "${version%%=*}:$(dpkg --print-architecture)"
    done >"$paths" 2>/dev/null
    report_services "$paths" | grep -E '^apt:(owns|calls) '
    rm -f "$paths"
  } </dev/null
SCRIPT
}

# Sets $debs to the kept files of $due, and $torn_debs to those of $torn.
find_debs() {
  debs='' torn_debs=''
  while read -r name state deb; do
    [ -n "$name" ] || continue
    if [ "$mode" = look ]; then say deb "$name" "$state"
    elif among "$state" 'damaged missing'; then stop "deb-$state" "$name"; fi
    debs="$debs $deb"
    if among "$name" "$torn"; then torn_debs="$torn_debs $deb"; fi
  done <<END
$(inspect_debs "$native" "$kept_sets" $due)
END
}

# apt refuses to work beside a package that has to be unpacked again, unless the version that it would choose has a file.
prefer_old() {
  preferences=$(mktemp) || stop simulation 'No space left on device'
  trap 'rm -f "$preferences"' EXIT
  for version in $due; do
    printf 'Package: %s\nPin: version %s\nPin-Priority: 1001\n\n' "${version%%=*}" "${version#*=}"
  done >"$preferences"
  offline="$offline -o Dir::Etc::Preferences=$preferences"
}

# Prints the words that make apt remove the added packages.
removals() { for version in $added; do printf '%s-\n' "${version%%=*}"; done; }

# Sets $trial to a simulation. apt doesn't look for removals itself while dependencies are broken.
try_undo() {
  [ "$mode" = try ] && trial=$(unlocked apt-get -s $offline install $debs) && return
  trial=$(unlocked apt-get -s $offline install $debs $(removals)) || stop simulation "$(complaint "$trial")"
}

# Adds to $removes the added packages that nothing needs which stays.
sweep() {
  going=$removes may_go=$removes
  for version in $added; do may_go="$may_go ${version%%=*}"; done
  for version in $added; do
    ! among "${version%%=*}" "$going" || continue
    trial=$(unlocked apt-get -s $offline install $debs $(printf '%s-\n' $going "${version%%=*}")) || continue
    read_trial
    for name in $removes; do among "$name" "$may_go" || continue 2; done
    going=$removes
  done
  removes=$going
}

# Stops if the simulation does anything but what is due.
require_same_undo() {
  differing='' allowed=$(echo $due $(removals))
  for version in $installs; do among "$version" "$allowed" || differing="$differing $version"; done
  for name in $removes; do among "$name-" "$allowed" || differing="$differing $name-"; done
  [ -z "$differing" ] || stop differs $differing
}

# If a file has moved to another package, dpkg doesn't take it from that package's new version, and then removes it with that version.
# So each deb that lacks a file is installed once more.
complete_files() {
  incomplete=$(root sh -c 'cd -P / && for deb; do
    tr "\n" "\0" <"${deb%.deb}.list" | xargs -0 -r ls -d >/dev/null 2>&1 || echo "$deb"
  done' sh $debs)
  [ -n "$incomplete" ] || return 0
  unasked dpkg --force-confdef --force-confold --install $incomplete && unasked dpkg --force-confdef --force-confold --configure --pending
  status=$?
  list_packages
}

# Gives the old files the capabilities that they had.
restore_capabilities() {
  root sh -c 'for deb; do
      [ ! -e "${deb%.deb}.caps" ] || while IFS="$(printf "\t")" read -r capabilities path; do
        setcap "$capabilities" "$path" </dev/null
      done <"${deb%.deb}.caps"
    done' sh $debs 2>&1
}

put_back() {
  # apt refuses to run until dpkg has gone through the journal of an interrupted installation. This changes nothing else.
  ! is_unfinished || root dpkg --set-selections
  # apt takes such a package for installed.
  [ -z "$torn_debs" ] || unasked dpkg --force-confdef --force-confold --unpack $torn_debs
  [ -z "$failed_units" ] || root systemctl reset-failed -- $failed_units 2>/dev/null
  change_packages "$due $added" undo $offline install $debs $(removals)
  restore_marks "$due"
  installed=$(printf '%s\n' "$packages" | awk '{ printf "%s=%s ", $1, $2 }') unpacked=yes
  for version in $due; do among "$version" "$installed" || unpacked=''; done
  [ -z "$unpacked" ] || { complete_files; restore_capabilities; }
  # A deleted conffile was packed empty, and dpkg has put that beside its place.
  root find /etc/ -name '*.dpkg-dist' -empty -cnewer "$own/installing" -delete 2>/dev/null
  find_due
}

# Pins the versions out that are gone, with those in between. From the end of the run on, pin.sh looks after them.
pin_out() {
  [ -n "$back" ] || return 0
  ask_policy $(for version in $back; do echo "${version%%=*}"; done)
  read_pins
  find_listed
  pins=$undone
  for change in $changes; do
    name=${change%%=*} old=${change#*=} new=${change##*=}
    among "$name=$new" "$back" || continue
    add_pin "$name=$new"
    [ -z "${old%=*}" ] || add_between "$name" "${old%=*}" "$new"
  done
  [ "$pins" = "$undone" ] || write_pins $pins || say unpinned
}

if [ "$mode" = undo ]; then wait_for_lock; else find_lock_holder; fi
[ -z "$holder" ] || say lock "$holder"
list_packages
find_due
[ -z "$due" ] || find_debs
status=0
if [ "$mode" = look ]; then
  [ -z "$due" ] || (report_owned_services $due)
  say described
elif [ -n "$due$added" ]; then
  prefer_old
  try_undo
  read_trial
  if [ "$mode" = try ]; then
    report_plan
    [ -z "$sweeps" ] || sweep
    for name in $removes; do say removes "$name"; done
  else
    require_same_undo
  fi
  [ -z "$debs" ] || check_room 0 $debs || exit
  [ "$mode" = try ] || put_back
fi
if [ "$mode" = undo ]; then
  pin_out
  [ $status = 0 ] || stop install
  if is_unfinished; then stop $left; fi
  [ -z "$due$added" ] || stop missing $due $added
fi
say end
