# Reads a line "package NAME" and the paths of each package. Then come the units with their commands, and the cgroups, mapped files and
# first paths in the arguments of all processes. It prints these lines for the running services:
#
#   apt:owns UNIT PACKAGE       The package has the unit's file.
#   apt:calls UNIT PACKAGE FILE The unit's command or a process names a program or a script of the package.
#   apt:loads UNIT PACKAGE…     The service runs programs or libraries of the packages.
#   apt:extends UNIT PACKAGE…   It loads only plugins of these, and no program or shared library.
#   apt:program UNIT FILE       It runs this program, of whichever package.

function plain(path) { sub(/ [(]deleted[)]$/, "", path); sub(/^\/usr/, "", path); return path }
function note_call(name, path) {
  # Logins and jobs stay in the unit that has started them.
  if (name ~ /^(sshd?|cron|atd|user@.*)[.]service$/) return
  path = plain(path)
  if (!(path in owner) || (path in parent) || path !~ /^\/(s?bin|lib|libexec|share|games|opt)\// || called[name, path]++) return
  package = owner[path]; sub(/.*\//, "", path); gsub(/[^a-z0-9.+-]/, "-", path)
  calls[name] = calls[name] "apt:calls " name " " package " " path "\n"
}
/^package / { package = $2; next }
/^\// { path = plain($0); owner[path] = package; sub(/\/[^\/]*$/, "", path); parent[path] = 1; next }
/^unit:ExecStart=/ { commands = commands " " $0; next }
/^unit:Id=/ { id = substr($0, 9); next }
/^unit:$/ { command[id] = commands; commands = id = ""; next }
{ pid = $0; sub(/\/.*/, "", pid) }
/^[0-9]+\/cgroup:/ && match($0, /\/[^\/]*[.]service/) { unit[pid] = substr($0, RSTART + 1, RLENGTH - 1); runs[unit[pid]] = 1 }
/^[0-9]+\/cmdline:/ && (pid in unit) && sub(/^[^:]*:/, "") { note_call(unit[pid], $0); next }
/^[0-9]+\/maps:/ && (pid in unit) && sub(/^[0-9]+\/[^\/]*/, "") {
  file = plain($0)
  if (file in owner) {
    if (!said[unit[pid], owner[file]]++) loads[unit[pid]] = loads[unit[pid]] " " owner[file]
    if (file !~ /[.]so$/ || file ~ /^\/lib[0-9]*\/([^\/]*-linux-[^\/]*\/)?lib[^\/]*$/) shares[unit[pid], owner[file]] = 1
  }
  if (sub(/.*bin\//, "", file) && !seen[unit[pid], file]++) print "apt:program", unit[pid], file
}
END {
  command[id] = commands
  for (name in runs) {
    file = script = name; sub(/@.*[.]/, "@.", file); sub(/[.]service$/, "", script)
    split("/lib/systemd/system/" file " /" "etc/systemd/system/" file " /" "etc/init.d/" script, places, " ")
    for (i = 1; i <= 3; i++) if (places[i] in owner) { print "apt:owns", name, owner[places[i]]; break }
    for (i = split(command[name], words, /[ =]/); i > 0; i--) note_call(name, words[i])
    printf "%s", calls[name]
    if (name in loads) print "apt:loads", name loads[name]
    plugins = ""
    for (i = split(loads[name], words, " "); i > 0; i--) if (!((name, words[i]) in shares)) plugins = " " words[i] plugins
    if (plugins != "") print "apt:extends", name plugins
  }
}
