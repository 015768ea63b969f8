# Reads a line "package NAME" and the paths of each package, and then the cgroups and mapped files of all processes.
# It prints which package owns each running service, which packages the service loads, and the names of its programs.
function plain(path) { sub(/ [(]deleted[)]$/, "", path); sub(/^\/usr/, "", path); return path }
/^package / { package = $2; next }
/^\// { owner[plain($0)] = package; next }
{ pid = $0; sub(/\/.*/, "", pid) }
/^[0-9]+\/cgroup:/ && match($0, /\/[^\/]*[.]service/) { unit[pid] = substr($0, RSTART + 1, RLENGTH - 1); runs[unit[pid]] = 1 }
/^[0-9]+\/maps:/ && (pid in unit) && sub(/^[0-9]+\/[^\/]*/, "") {
  file = plain($0)
  if ((file in owner) && !said[unit[pid], owner[file]]++) loads[unit[pid]] = loads[unit[pid]] " " owner[file]
  if (sub(/.*bin\//, "", file) && !seen[unit[pid], file]++) print "apt:program", unit[pid], file
}
END {
  for (name in runs) {
    file = script = name; sub(/@.*[.]/, "@.", file); sub(/[.]service$/, "", script)
    split("/lib/systemd/system/" file " /" "etc/systemd/system/" file " /" "etc/init.d/" script, places, " ")
    for (i = 1; i <= 3; i++) if (places[i] in owner) { print "apt:owns", name, owner[places[i]]; break }
    if (name in loads) print "apt:loads", name loads[name]
  }
}
