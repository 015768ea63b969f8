# Reads the lines of list_processes for the program that follows this file. It calls the function replaced(PATH) of that program
# for each deleted file that the process "pid" runs. Lines that are paths are those for which is_wanted is true.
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
file == "listens" { listens[pid] = 1 }
file == "cmdline" { login[pid] = 1 }
file == "cgroup" && sub(/^0::/, "", text) { cgroup[pid] = text }
file == "cgroup" && sub(/^[0-9]+:name=systemd:/, "", text) { legacy[pid] = text }
END {
  # A kernel may show both versions of cgroups, although systemd uses only one. That is the one in which it has its own scope.
  if (cgroup[1] !~ /\/init[.]scope$/) for (pid in legacy) cgroup[pid] = legacy[pid]
  systemd = command[1] == "systemd"
  top = cgroup[1]; sub(/\/(init[.]scope)?$/, "", top)
}
