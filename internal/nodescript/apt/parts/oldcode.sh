# Finds the processes that run files which an update has replaced. These variables steer it:
#   never      the patterns of os.never_restart
#   exclude    the patterns of os.exclude
#   only       if it isn't empty, only the files of these packages count
#   restarted  the file with the units that alsbot has last restarted, until they are seen to run
#   unpackers  the file with a line "UNIT DIRECTORY…" for each unit that alsbot has restarted only for the files of unpacked_in
#   list_files  if it isn't empty, the answer also has a line "file PATH" for each replaced file that a service or process runs
never='' exclude='' only='' list_files='' restarted=/var/run/alsbot-restarted unpackers=/var/cache/alsbot/unpackers

# Prints "KIND NAME…" for what runs old code. A unit's line is "unit NAME SELF PIDS PROGRAM FILE…", and SELF is 1 if this script runs
# in the unit. The line has no files if one of them is a program, or a library of the system. A line "own NAME" comes first for each
# unit in which alsbot runs. $1 has the paths of the wanted files, and the lines of list_processes. Call it in a subshell, as feed.
group_processes() {
  feed "$1" awk -v filtered="${only:+1}" -v list_files="$list_files" -f apt/awk/processes.awk -f apt/awk/old_code.awk
}

# Sets a variable for each property of the unit $1 that matters here.
show_unit() {
  shown=$(root systemctl show -p Names -p Type -p MainPID -p KillMode -p RefuseManualStop -p RefuseManualStart -p Transient \
    -p FragmentPath -p RequiredBy -p BoundBy -p ConsistsOf -p ActiveState -p SubState -p TriggeredBy -- "$1" 2>/dev/null) || return
  aliases=$1 type='' main='' kill_mode='' refuses='' transient='' fragment='' followers='' active='' substate='' trigger=''
  while IFS='=' read -r key value; do
    case $key in
      Names) aliases="$aliases $value" ;;
      Type) type=$value ;;
      MainPID) main=$value ;;
      KillMode) kill_mode=$value ;;
      RefuseManual*) [ "$value" != yes ] || refuses=yes ;;
      Transient) transient=$value ;;
      FragmentPath) fragment=$value ;;
      RequiredBy | BoundBy | ConsistsOf) followers="$followers $value" ;;
      ActiveState) active=$value ;;
      SubState) substate=$value ;;
      TriggeredBy) trigger=$value ;;
    esac
  done <<END
$shown
END
  [ -n "$active" ]
}

# Succeeds if os.never_restart lists one of these units. A name stands for the instances of its template too. Case doesn't matter.
listed() {
  [ -n "$never" ] || return 1
  set -- $(printf '%s\n' "$@" | tr A-Z a-z)
  for pattern in $(printf '%s\n' "$never" | tr A-Z a-z); do
    pattern=${pattern%.service}
    for alias; do
      case $alias in $pattern.service | ${pattern%@}@*.service) return 0 ;; esac
    done
  done
  return 1
}

# Succeeds if alsbot runs in one of these units.
runs_alsbot() {
  for alias; do
    case " $own_units " in *" $alias "*) return 0 ;; esac
  done
  return 1
}

# Prints the packages that have the file $1 or $2. dpkg may know them with or without /usr.
owners_of() { dpkg-query -S "${1#/usr}" "/usr${1#/usr}" "${2#/usr}" "/usr${2#/usr}" 2>/dev/null | sed 's/: .*//; s/,//g'; }

# Succeeds if os.exclude names the package of the unit file $1, or of the program $2.
of_excluded_package() {
  [ -n "$exclude" ] || return 1
  for owner in $(owners_of "$1" "$2"); do
    for pattern in $exclude; do
      case ${owner%%:*} in ${pattern%%:*}) return 0 ;; esac
    done
  done
  return 1
}

# Succeeds if the service $1 manages a kind of device, and the node has none. Stock Ubuntu runs both of these everywhere.
has_no_device() {
  case $1 in
    ModemManager.service) root timeout 10 mmcli --list-modems 2>/dev/null | grep -q '^No modems' ;;
    multipathd.service) ! find /sys/block/ -maxdepth 1 -name 'dm-*' -exec cat '{}/dm/uuid' ';' 2>/dev/null | grep -q '^mpath-' ;;
    *) return 1 ;;
  esac
}

# Succeeds if a restart of one of these units could cut the node off, or end sessions, containers or virtual machines.
is_unsafe() {
  unsafe_services=$(cat baseline/unsafe_services.txt)
  for alias; do
    for unsafe in $unsafe_services; do
      case $alias in $unsafe.service) has_no_device "$alias" || return 0 ;; esac
    done
  done
  return 1
}

# Succeeds if the unit that show_unit has read is a job, which a restart would end and begin again.
is_job() {
  case "$trigger " in *'.timer '*) return 0 ;; esac
  [ "$type" = oneshot ] || [ "$transient" = yes ]
}

# Prints those of these units that run, and all that systemd would restart with them. A job at work adds the word "job".
running_followers() {
  met=' '
  while [ $# != 0 ]; do
    follower=$1
    shift
    case $met in *" $follower "*) continue ;; esac
    met="$met$follower "
    show_unit "$follower" || { echo "$follower"; continue; }
    case $active in inactive | failed) continue ;; esac
    echo $aliases
    if [ "$substate" != exited ] && is_job; then echo job; fi
    set -- "$@" $followers
  done
}

# Prints the directories of these deleted files if a program may have unpacked them itself: nothing has taken their place, and no
# package has a library or that file there. Such directories often have random names, so the result has patterns.
unpacked_in() {
  places=''
  for file; do
    if root test -e "$file" -o -e "${file%.so.*}.so"; then return 1; fi
    place=$(echo "${file%/*}/" | sed -E 's,^/usr,,; s,(/(te?mp|work|cache)/).*,\1,; s/[0-9]+/*/g')
    [ -z "$(dpkg-query -S "*$place*.so*" "*$place$(basename "$file" .dpkg-new)" 2>/dev/null)" ] || return 1
    places="$places $place"
  done
  [ -n "$places" ] && echo $(printf '%s\n' $places | sort -u)
}

# Prints what becomes of the unit $1. The other arguments are those of its line from group_processes.
judge_unit() {
  show_unit "$1" || { echo unknown units; return; }
  # Logins and jobs stay in the unit that has started them, and outlive its restart.
  case $1 in ssh.service | sshd.service | cron.service | atd.service)
    case $3 in *",$main,"*) ;; *) echo sessions 1; return ;; esac ;;
  esac
  if places=$(shift 4; unpacked_in "$@"); then
    if root grep -qsxF -e "$1 $places" "$unpackers"; then echo futile "$1"; return; fi
    echo unpacks "$1" "$places"
  fi
  # systemd also restarts the units that require this one, or are part of it.
  along=$(running_followers $followers)
  if listed $aliases $followers $along; then echo never "$1"
  elif runs_alsbot "$1" $followers $along; then echo own "$1"
  elif of_excluded_package "${fragment:--}" "$4"; then echo excluded "$1"
  elif is_unsafe $aliases $along || [ -n "$refuses" ]; then echo reboot "$1"
  elif is_job || printf '%s\n' $along | grep -qx job; then echo job "$1"
  elif [ "$2" = 1 ] && [ "$kill_mode" != process ]; then echo reboot "$1"
  else echo restart "$1"; fi
}

# Prints what becomes of the service $1 in the systemd of the user with the ID $2. It ends with the last login, unless the user lingers.
judge_user() {
  user=$(id -un -- "$2" 2>/dev/null)
  if [ -n "$user" ] && [ -e "/var/lib/systemd/linger/$user" ]; then echo "user $user/$1"; else echo sessions 1; fi
}

# Sets $old to a line "CLASS NAME" for everything that runs old code. oldcode.go explains the classes.
find_old_code() {
  wanted_files=''
  [ -z "$only" ] || wanted_files=$(dpkg-query -L $only 2>/dev/null)
  old=$(group_processes "$wanted_files$newline$(list_processes)")
  [ -z "$old" ] || old=$(printf '%s\n' "$old" | judge_groups | sort)
}

# Reads the lines of group_processes, and prints those of $old.
judge_groups() {
  own_units=''
  while read -r class name rest; do
    case $class in
      own) own_units="$own_units $name" ;;
      unit) judge_unit "$name" $rest ;;
      user) judge_user "$name" "$rest" ;;
      manager) if listed systemd.service; then echo never systemd; else echo restart systemd; fi ;;
      *) echo "$class $name" ;;
    esac
  done
}

# Prints the names in the lines $2, which are like those of $old, that have the class $1.
of_class() { printf '%s\n' "$2" | sed -n "s/^$1 //p"; }

# Prints the units that have failed since alsbot restarted them. A unit that somebody has stopped since doesn't count.
still_down() {
  [ -s "$restarted" ] || return 0
  for unit in $(root cat "$restarted"); do
    if ! show_unit "$unit" || [ "$active" = failed ] || [ "$substate" = auto-restart ]; then echo "$unit"; fi
  done
}

report_old_code() {
  [ -z "$old" ] || printf '%s\n' "$old" | sed -n '/^unpacks /d; s/^./apt:old &/p'
  [ ! -s "$restarted" ] || for unit in $(still_down); do say old down "$unit"; done
  say old looked
}
