# This file reads /proc for oldcode.sh and users.sh, which use its quoted part of an awk program.
# shellcheck disable=SC2016,SC2034,SC2086,SC2154

# Prints what the kernel says about each process, in lines that begin with PID/FILE. Only the directories in which packages install
# programs count, because some programs unpack a library elsewhere and delete it. The pattern is expanded by root, for hidepid.
# Unless $1 is "all", it leaves out the details if no process runs a deleted file.
# This replaces the shell, so call it in a subshell.
list_processes() {
  exec $sudo sh -c 'cd /proc/ || exit
    LC_ALL=C
    export LC_ALL
    read -r _ <1/maps || exit
    deleted=$(grep -HE "^[^ ]+ ..x. [^/]*/(usr|opt|lib[^/]*|s?bin)/.* [(]deleted[)]$" [0-9]*/maps)
    printf "%s\n" "$deleted"
    [ -n "$1$deleted" ] || deleted=$(find [0-9]*/exe -maxdepth 0 -lname "* (deleted)" -print -quit 2>/dev/null)
    [ -n "$1$deleted" ] || { echo complete; exit; }
    find [0-9]*/exe [0-9]*/ns/pid -maxdepth 0 -printf "%p:%l\0" 2>/dev/null | tr "\n\0" "?\n"
    grep -sH "" [0-9]*/comm [0-9]*/cgroup self/cgroup
    grep -salE "^sshd[a-z-]*: [^ ]+(@| .priv)" [0-9]*/cmdline
    echo complete' sh "${1-}" 2>&1
}

# This part of an awk program reads the lines of list_processes. It calls the program's function replaced(PATH) for each deleted file
# that the process "pid" runs. Lines that are paths are those for which is_wanted is true.
read_processes='
  # A new version of a library has another number in its name, and /lib may be a link to /usr/lib.
  function stem(path) {
    sub(/[.]dpkg-(new|tmp)$/, "", path); sub(/^\/usr/, "", path); sub(/(-[0-9.]+)?[.]so([.].*)?$/, ".so", path)
    return path
  }
  # An update may also move a file to a directory with another version in its name.
  function unversioned(path) { path = stem(path); gsub(/[0-9][^\/]*\//, "/", path); return path }
  function is_wanted(path) { return unversioned(path) in wanted }
  function word(text) { gsub(/[^A-Za-z0-9._@:+\/-]/, "_", text); return text == "" ? "-" : text }
  function unit_of(pid,   path, part, count, i) {
    path = cgroup[pid]
    if (top != "" && index(path, top "/") == 1) path = substr(path, length(top) + 1)
    count = split(path, part, "/")
    for (i = 2; i <= count; i++) if (part[i] !~ /[.]slice$/) return part[i]
    return ""
  }
  function has_own_pids(pid) { return space[pid] != "" && space[pid] != space[1] }
  function place_of(pid,   unit) {
    unit = systemd ? unit_of(pid) : ""
    if (has_own_pids(pid) || unit ~ /^(docker|lxc|libpod|crio|cri-|kubepods|machine-)/ && unit !~ /[.]service$/) return "containers"
    if ((pid in login) || unit ~ /^(session-.*[.]scope|(user|sshd?)@.*)$/ || unit ~ /getty/ && command[pid] != "agetty") return "sessions"
    return !systemd ? "unmanaged" : pid == 1 ? "manager" : unit ~ /[.]service$/ ? "unit" : "process"
  }
  /^\// { wanted[unversioned($0)] = 1; next }
  $0 == "complete" { complete = 1 }
  /^grep: .*(Permission denied|not permitted)$/ { denied = 1 }
  !/^([0-9]+|self)\// { next }
  { pid = file = text = $0; sub(/\/.*/, "", pid); sub(/:.*/, "", file); sub(/^[^\/]*\//, "", file); sub(/^[^:]*:/, "", text) }
  { deleted = sub(/ [(]deleted[)]$/, "", text) }
  file == "maps" { sub(/^[^\/]*/, "", text) }
  (file == "maps" || file == "exe") && deleted && text ~ /^\/(usr|opt|lib[^\/]*|s?bin)\// { replaced(text) }
  file == "exe" { program[pid] = text }
  file == "ns/pid" { space[pid] = text }
  file == "comm" { command[pid] = text }
  file == "cmdline" { login[pid] = 1 }
  file == "cgroup" && sub(/^0::/, "", text) { cgroup[pid] = text }
  file == "cgroup" && sub(/^[0-9]+:name=systemd:/, "", text) { legacy[pid] = text }
  END {
    # A kernel may show both versions of cgroups, although systemd uses only one. That is the one in which it has its own scope.
    if (cgroup[1] !~ /\/init[.]scope$/) for (pid in legacy) cgroup[pid] = legacy[pid]
    systemd = command[1] == "systemd"
    top = cgroup[1]; sub(/\/(init[.]scope)?$/, "", top)
  }'
