# Follows processes.awk of apt. It prints "file PATH UNIT…" for each replaced file that services run, and "program PATH UNIT" for
# their programs. A runtime may have hundreds of files in one directory, and a few of them are enough to find its package.
function plain(path) { sub(/[.]dpkg-(new|tmp)$/, "", path); sub(/^\/usr/, "", path); return word(path) }
function replaced(path) { old[pid] = old[pid] " " plain(path) }
END {
  for (pid in old) {
    if (!(pid in command) || place_of(pid) != "unit") continue
    unit = unit_of(pid)
    if (program[pid] != "" && !said[unit, program[pid]]++) print "program", plain(program[pid]), unit
    for (i = split(old[pid], paths, " "); i > 0; i--) {
      if (seen[unit, paths[i]]++) continue
      dir = paths[i]; sub(/[^\/]*$/, "", dir)
      if (dir !~ /\/[0-9]+[.][0-9]+[.][^\/]*\/$/ || ++taken[unit, dir] <= 5) users[paths[i]] = users[paths[i]] " " unit
    }
  }
  for (path in users) if (++listed <= 300) print "file", path users[path]
}
