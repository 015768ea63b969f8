# Finds the processes that run files which an update has replaced. These variables steer it:
#   never      the patterns of os.never_restart
#   exclude    the patterns of os.exclude
#   only       if it isn't empty, only the files of these packages count
#   restarted  the file with the units that alsbot has last restarted, until they are seen to run
#   list_files  if it isn't empty, the answer also has a line "file PATH" for each replaced file that a service or process runs
never='' exclude='' only='' list_files='' restarted=/var/run/alsbot-restarted

# Prints what the kernel says about each process, in lines that begin with PID/FILE. Only the directories in which packages install
# programs count, because some programs unpack a library elsewhere and delete it. The pattern is expanded by root, for hidepid.
list_processes() {
  root sh -c 'cd /proc/ || exit
    LC_ALL=C
    export LC_ALL
    grep -q . 1/maps || exit
    grep -HE "^[^ ]+ ..x. [^/]*/(usr|opt|lib[^/]*|s?bin)/.* [(]deleted[)]$" [0-9]*/maps
    find [0-9]*/exe [0-9]*/ns/pid -maxdepth 0 -printf "%p:%l\0" 2>/dev/null | tr "\n\0" "?\n"
    grep -sH "" [0-9]*/comm [0-9]*/cgroup self/cgroup
    grep -salE "^sshd[a-z-]*: [^ ]+(@| .priv)" [0-9]*/cmdline
    echo complete' 2>&1
}

# Prints "KIND NAME…" for what runs old code. A unit's line is "unit NAME SELF PIDS PROGRAM", and SELF is 1 if this script runs in
# the unit. A line "own NAME" comes first for each unit in which alsbot runs. Lines of the input that are paths are the wanted files.
group_processes() {
  awk -v filtered="${only:+1}" -v list_files="$list_files" '
    # A new version of a library has another number in its name, and /lib may be a link to /usr/lib.
    function stem(path) {
      sub(/ [(]deleted[)]$/, "", path); sub(/[.]dpkg-(new|tmp)$/, "", path); sub(/^\/usr/, "", path)
      sub(/(-[0-9.]+)?[.]so([.].*)?$/, ".so", path)
      return path
    }
    function replaced(path) { if (!filtered || (stem(path) in wanted)) old[pid] = old[pid] " " word(stem(path)) }
    function unit_of(pid,   path, part, count, i) {
      path = cgroup[pid]
      if (top != "" && index(path, top "/") == 1) path = substr(path, length(top) + 1)
      count = split(path, part, "/")
      for (i = 2; i <= count; i++) if (part[i] !~ /[.]slice$/) return part[i]
      return ""
    }
    function word(text) { gsub(/[^A-Za-z0-9._@:+\/-]/, "_", text); return text == "" ? "-" : text }
    /^\// { wanted[stem($0)] = 1; next }
    $0 == "complete" { complete = 1 }
    /^grep: .*(Permission denied|not permitted)$/ { denied = 1 }
    !/^([0-9]+|self)\// { next }
    { pid = file = text = $0; sub(/\/.*/, "", pid); sub(/:.*/, "", file); sub(/^[^\/]*\//, "", file); sub(/^[^:]*:/, "", text) }
    file == "maps" { sub(/^[^\/]*/, "", text); replaced(text) }
    file == "exe" && text ~ /^\/(usr|opt|lib[^\/]*|s?bin)\/.* [(]deleted[)]$/ { replaced(text) }
    file == "exe" { sub(/ [(]deleted[)]$/, "", text); program[pid] = text }
    file == "ns/pid" { space[pid] = text }
    file == "comm" { command[pid] = text }
    file == "cmdline" { login[pid] = 1 }
    file == "cgroup" && sub(/^0::/, "", text) { cgroup[pid] = text }
    file == "cgroup" && sub(/^[0-9]+:name=systemd:/, "", text) { legacy[pid] = text }
    END {
      # A kernel may show both versions of cgroups, although systemd uses only one. That is the one in which it has its own scope.
      if (cgroup[1] !~ /\/init[.]scope$/) for (pid in legacy) cgroup[pid] = legacy[pid]
      if (!complete || denied) print "unknown processes"
      systemd = command[1] == "systemd"
      top = cgroup[1]; sub(/\/(init[.]scope)?$/, "", top)
      own["alsbot.service"] = 1
      for (pid in command) if (command[pid] == "alsbot") own[unit_of(pid)] = 1
      for (unit in own) if (unit != "") print "own", unit
      for (pid in old) {
        if (!(pid in command)) continue
        unit = systemd ? unit_of(pid) : ""
        aside = containers + sessions
        if (space[pid] != "" && space[pid] != space[1]) containers++
        else if (unit ~ /^(docker|lxc|libpod|crio|cri-|kubepods|machine-)/ && unit !~ /[.]service$/) containers++
        else if ((pid in login) || unit ~ /^(session-.*[.]scope|(user|sshd?)@.*)$/) sessions++
        else if (unit ~ /getty/ && command[pid] != "agetty") sessions++
        else if (!systemd) named["unmanaged " word(command[pid])] = 1
        else if (pid == 1) print "manager systemd"
        else if (unit !~ /[.]service$/) named["process " word(command[pid])] = 1
        else { pids[unit] = pids[unit] "," pid; sample[unit] = pid }
        if (list_files && containers + sessions == aside) for (i = split(old[pid], paths, " "); i > 0; i--) files[paths[i]] = 1
      }
      for (file in files) if (++listed <= 200) print "file", file
      for (unit in pids) print "unit", unit, (unit == unit_of("self")), pids[unit] ",", word(program[sample[unit]])
      for (line in named) if (++lines <= 20) print line
      if (sessions) print "sessions", sessions
      if (containers) print "containers", containers
    }'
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

# Succeeds if os.exclude names the package of the unit file $1, or of the program $2. dpkg may know them with or without /usr.
of_excluded_package() {
  [ -n "$exclude" ] || return 1
  for owner in $(dpkg-query -S "${1#/usr}" "/usr${1#/usr}" "${2#/usr}" "/usr${2#/usr}" 2>/dev/null | sed 's/: .*//; s/,//g'); do
    for pattern in $exclude; do
      case ${owner%%:*} in ${pattern%%:*}) return 0 ;; esac
    done
  done
  return 1
}

# Succeeds if a restart of the unit $1 could cut the node off, or end sessions, containers or virtual machines.
is_unsafe() {
  # alsbot puts the patterns of baseline.Unsafe here.
  case ${1%.service} in
    UNSAFE_SERVICES) ;;
    *) return 1 ;;
  esac
}

# Prints what becomes of the unit $1. The other arguments are those of its line from group_processes.
judge_unit() {
  show_unit "$1" || { echo unknown units; return; }
  # Logins and jobs stay in the unit that has started them, and outlive its restart.
  case $1 in ssh.service | sshd.service | cron.service | atd.service)
    case $3 in *",$main,"*) ;; *) echo sessions 1; return ;; esac ;;
  esac
  # systemd also restarts the units that require this one, or are part of it.
  if listed $aliases $followers; then echo never "$1"
  elif runs_alsbot "$1" $followers; then echo own "$1"
  elif of_excluded_package "${fragment:--}" "$4"; then echo excluded "$1"
  elif is_unsafe "$1" || [ -n "$refuses" ]; then echo reboot "$1"
  elif [ "$type" = oneshot ] || [ "$transient" = yes ]; then echo job "$1"
  elif [ "$2" = 1 ] && [ "$kill_mode" != process ]; then echo reboot "$1"
  else echo restart "$1"; fi
}

# Prints a line "CLASS NAME" for everything that runs old code. oldcode.go explains the classes.
old_code() {
  own_units=''
  { [ -z "$only" ] || dpkg-query -L $only 2>/dev/null; list_processes; } | group_processes | while read -r class name rest; do
    case $class in
      own) own_units="$own_units $name" ;;
      unit) judge_unit "$name" $rest ;;
      manager) if listed systemd.service; then echo never systemd; else echo restart systemd; fi ;;
      *) echo "$class $name" ;;
    esac
  done | sort
}

# Prints the names in the answer $2 of old_code that have the class $1.
of_class() { printf '%s\n' "$2" | sed -n "s/^$1 //p"; }

# Prints the units that have failed since alsbot restarted them. A unit that somebody has stopped since doesn't count.
still_down() {
  [ -s "$restarted" ] || return 0
  for unit in $(root cat "$restarted"); do
    if ! show_unit "$unit" || [ "$active" = failed ] || [ "$substate" = auto-restart ]; then echo "$unit"; fi
  done
}

# Reports the answer $1 of old_code to alsbot.
report_old_code() {
  printf '%s\n' "$1" | sed -n 's/^./apt:old &/p'
  for unit in $(still_down); do echo "apt:old down $unit"; done
  echo apt:old looked
}
