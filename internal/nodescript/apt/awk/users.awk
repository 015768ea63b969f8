# Follows processes.awk, and prints the lines that report_users in users.sh describes. The variable interpreters matches the file
# names of interpreters. The variable manager is the cgroup of the systemd that serves only the login of alsbot.
function replaced(path) { if (is_wanted(path)) old[pid] = 1 }
function base(path) { sub(/.*\//, "", path); return word(path) }
function began(pid) { return (pid in ticks) && ("self" in ticks) ? now - (ticks["self"] - ticks[pid]) / 100 : 0 }
file == "now" { now = text }
file == "stat" && sub(/.*[)] /, "", text) && split(text, field, " ") >= 20 { ticks[pid] = field[20] }
file == "maps" && !loads[pid, text]++ && base(text) ~ ("^(" interpreters ")") { loaded[pid] = loaded[pid] " " base(text) }
file == "root/usr" { shares[pid] = 1 }
file == "ours" { ours[pid] = 1 }
END {
  for (pid in command) {
    if (program[pid] == "" && !(pid in old) || has_own_pids(pid) && !(pid in shares)) continue
    if ((pid in ours) && (pid in login) || index(cgroup[pid], manager)) continue
    place = place_of(pid); unit = unit_of(pid); gsub(/.x2d/, "-", unit)
    if (unit ~ /^user@/ && cgroup[pid] ~ /[.]service$/) unit = unit "/" base(cgroup[pid])
    group = (pid in old) " " place " " word(unit) " " word(command[pid]) " " base(program[pid]) loaded[pid]
    if (!(group in oldest) || began(pid) < oldest[group]) oldest[group] = began(pid)
  }
  for (group in oldest) if (++groups <= 2000) printf "apt:process %.2f %s\n", oldest[group], group
  printf "apt:booted %.2f\n", began(1)
  if (complete && !denied && groups <= 2000) print "apt:all-processes"
}
