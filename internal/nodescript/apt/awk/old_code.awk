# Follows processes.awk, and prints the lines that group_processes in oldcode.sh describes. With the variable filtered, only the
# wanted files count. With list_files, it also prints the replaced files.
function replaced(path) { if (!filtered || is_wanted(path)) { old[pid] = old[pid] " " word(path); any = 1 } }
# A server that a login or a cron job has started, as certbot does with nginx, stays in their unit and outlives its restart.
function is_stray_server(pid, place, unit) {
  return (pid in listens) && command[pid] !~ /^sshd/ && (place == "sessions" || place == "unit" && unit ~ /^(sshd?|cron|atd)[.]service$/)
}
END {
  if (!complete || denied) print "unknown processes"
  if (!any) exit
  own["alsbot.service"] = 1
  for (pid in command) if (command[pid] == "alsbot") own[unit_of(pid)] = 1
  for (unit in own) if (unit != "") print "own", unit
  for (pid in old) {
    if (!(pid in command)) continue
    place = place_of(pid); unit = unit_of(pid)
    service = cgroup[pid]; sub(/.*\//, "", service)
    if (place == "sessions" && unit ~ /^user@/ && service ~ /[.]service$/ && service !~ /^(dbus|user@)/) {
      named["user " word(service) " " substr(unit, 6, length(unit) - 13)] = 1
      continue
    }
    if (is_stray_server(pid, place, unit)) place = "process"
    if (place == "sessions" || place == "containers") { aside[place]++; continue }
    if (place == "manager") print "manager systemd"
    else if (place != "unit") named[place " " word(command[pid])] = 1
    else { pids[unit] = pids[unit] "," pid; sample[unit] = pid }
    for (i = split(old[pid], paths, " "); i > 0; i--) {
      if (list_files) files[stem(paths[i])] = 1
      if (paths[i] == word(program[pid]) || paths[i] ~ /^(\/usr)?\/lib\/[^\/]*-linux-/) updated[unit] = 1
      if (!seen[unit, paths[i]]++) runs[unit] = runs[unit] " " paths[i]
    }
  }
  for (file in files) if (++listed <= 200) print "file", file
  for (unit in pids) {
    if (unit in updated) runs[unit] = ""
    print "unit", unit, (unit == unit_of("self")), pids[unit] ",", word(program[sample[unit]]) runs[unit]
  }
  for (line in named) if (++lines <= 20) print line
  for (place in aside) print place, aside[place]
}
