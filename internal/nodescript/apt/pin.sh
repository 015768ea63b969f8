#: name apt-pin
# Makes alsbot's file of pins follow the held versions, and asks apt whether the pins hold. $1 is "follow", or "add" to lift no pin.
# Each further argument is NAME=GOOD=BAD=SOURCE, where GOOD is empty if the last good version is unknown.
# Without unattended-upgrades, only the versions that an undo has pinned count.
# Lists are split on purpose, awk's programs are quoted, and other parts set further variables.
# shellcheck disable=SC2016,SC2046,SC2086,SC2154
. apt/parts/shell.sh
. apt/parts/apt.sh
. apt/parts/refresh.sh
. apt/parts/pins.sh
. apt/parts/between.sh

mode=$1
shift
holds=$*

# Prints "HELD GOOD NAME INSTALLED" for the package of each hold, and for the other installed packages of its source. "-" is no version.
list_targets() {
  printf '%s\n' "$packages" | awk -v holds="$holds" '{ names[NR] = $1; have[$1] = $2; source[$1] = $5 } END {
    for (i = 1; i <= split(holds, list, " "); i++) {
      split(list[i], part, "="); name = part[1]; hold = name "=" part[3] " " (part[2] == "" ? "-" : part[2])
      print hold, name, ((name in have) ? have[name] : "-")
      for (j = 1; j <= NR; j++) if (names[j] != name && source[names[j]] == part[4]) print hold, names[j], have[names[j]]
    } }'
}

# Adds a target to $due, unless the node has the bad version or a newer one. A pin on an installed version leaves apt without a candidate.
sort_target() {
  bad=${1#*=}
  [ "$3=$4" != "$1" ] || say has "$1"
  if [ "$4" = "$bad" ] || { [ "$4" != - ] && is_above "$4" "$bad"; }; then return; fi
  if [ "$3=$bad" = "$1" ] && ! among - "$2 $4" && is_above "$4" "$2"; then say has "$1"; fi
  if [ -n "$unattended" ] || among "$1" "$undone"; then due="$due$*$newline" names="$names $3"; fi
}

# Adds the pins of a target to $pins. A package that knows neither of the two versions is of another release, or is numbered differently.
pin_target() {
  bad=${1#*=} floor=$2
  [ "$3=$bad" != "$1" ] || add_pin "$1"
  if ! among "$3=$bad" "$listed"; then
    [ "$4" = - ] || [ "$3=$bad" != "$1" ] || stale=yes
    [ "$4" = "$2" ] || return 0
  fi
  add_pin "$3=$bad"
  if [ "$4" != - ] && { [ "$floor" = - ] || is_above "$4" "$floor"; }; then floor=$4; fi
  [ "$floor" = - ] || add_between "$3" "$floor" "$bad"
}

follow() {
  pins='' stale='' policy=''
  [ -z "$names" ] || ask_policy $names
  find_listed
  for_lines pin_target "$due"
  read_pins
  if [ "$mode" = add ]; then for version in $undone; do add_pin "$version"; done; fi
  set -- $(printf '%s\n' $pins | sort)
  [ "$*" = "${undone% }" ] || write_pins "$@" || say unwritten
  read_pins
}

# Sets $beaten to the pinned versions that apt would install all the same. Of a package's two candidates, the higher one counts.
find_beaten() {
  beaten=''
  ask_policy "$@" $names || return
  candidates=$(feed "$policy" awk '
    /^[^ ]+:$/ { name = substr($1, 1, length($1) - 1) }
    $1 == "Installed:" { have = $2 "" }
    $1 == "Candidate:" && $2 != "(none)" && $2 != have { printf "%s=%s ", name, $2 }')
  for version in $pins; do
    among "$version" "$candidates" || continue
    for one in $candidates; do
      if [ "${one%%=*}" = "${version%%=*}" ] && is_above "${one#*=}" "${version#*=}"; then continue 2; fi
    done
    beaten="$beaten $version"
  done
}

# Reports the first file whose pin beats alsbot's. apt follows the first pin that names a version, so this tries each earlier file alone.
report_rival() {
  only_own=$(mktemp -d) || return
  ln -s "$pin_file" "$only_own/"
  find_files "${pin_file%/*}/" '*'
  for file in ../preferences $files; do
    case $file in
      "${pin_file##*/}") break ;;
      ../*) file=${pin_file%.d/*} ;;
      *.pref) file=${pin_file%/*}/$file ;;
      *.* | *~) continue ;;
      *) file=${pin_file%/*}/$file ;;
    esac
    find_beaten -o "Dir::Etc::Preferences=$file" -o "Dir::Etc::PreferencesParts=$only_own"
    [ -z "$beaten" ] || { say rival "$file"; break; }
  done
  rm -rf "$only_own"
}

list_packages
find_unattended
due='' names=''
for_lines sort_target "$(list_targets)"
follow
# The bad versions are pinned by now. Lists that lack them may also lack those in between.
if [ -n "$stale" ] && [ -n "$unattended" ] && refresh 0; then follow; fi
if [ -n "$names" ]; then
  find_beaten || { beaten=$pins; say unchecked; }
  for version in $beaten; do say beaten "$version"; done
  [ -z "$beaten" ] || report_rival
fi
for version in $undone; do say pinned "$version"; done
report_pin_stamp
say end
