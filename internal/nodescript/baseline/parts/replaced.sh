# Follows services.sh. Prints the replaced files that services still run, the packages of those files and of the running units, and
# what dpkg's log says about those packages. Once a restart has failed, no process can tell any more.
# Lists are split on purpose, and other parts share the variables.
# shellcheck shell=sh disable=SC2016,SC2030,SC2031,SC2034,SC2046,SC2086,SC2154
. apt/parts/processes.sh

# Sets $owners to the answers of dpkg about the files in $replaced, and about the files of the running units.
find_owners() {
  set --
  for file in $(printf '%s\n' "$replaced" "$units" '' | awk -F '[= ]' '$1 == "file" || $1 == "program" { print $2 }
    $1 == "FragmentPath" { file = $2 } $1 == "MainPID" { pid = $2 } !NF { if (pid) print file; pid = 0; file = "" }'); do
    set -- "$@" "${file#/usr}" "/usr${file#/usr}"
  done
  owners=$(dpkg-query -S "$@" 2>/dev/null)
  # The new file may have another version in its path. A search by a pattern is slow, so there are only a few.
  set -- $(printf '%s\n' "$owners" "$replaced" | awk '$1 != "file" { sub(/^\/usr/, "", $NF); owned[$NF] = 1; next }
    !($2 in owned) { gsub(/[0-9][^\/]*\//, "*/", $2); gsub(/[0-9][0-9.]*/, "*", $2); if (!seen[$2]++ && ++count <= 30) print "*" $2 }')
  [ $# = 0 ] || owners=$(printf '%s\n' "$owners"; dpkg-query -S "$@" 2>/dev/null | head -n 200)
}

# Prints "have NAME ARCHITECTURE VERSION SOURCE" for each installed package that shares its source with one of $owners.
list_sources() {
  { printf '%s\n' "$owners"; dpkg-query -W -f '= ${Status} ${Package} ${Architecture} ${Version} ${Source} ${Package}\n'; } | awk '
    $1 != "=" { sub(/[:,].*/, ""); owns[$0] = 1; next }
    $4 !~ /^(not|config)-/ { of[$8] = of[$8] "have " $5 " " $6 " " $7 " " $8 "\n"; if ($5 in owns) wanted[$8] = 1 }
    END { for (source in wanted) printf "%s", of[source] }'
}

report_replaced() {
  set -f
  replaced=$(printf '%s\n' "$processes" | awk -f apt/awk/processes.awk -f baseline/awk/replaced.awk)
  [ -n "$replaced" ] || return 0
  find_owners
  installed=$(list_sources)
  upgrades=$(printf '%s\n' "$installed" | cat - /var/log/dpkg.log.1 /var/log/dpkg.log 2>/dev/null | awk '$1 == "have" { has[$2] = 1 }
    $3 == "upgrade" && $5 != $6 && split($4, name, ":") && (name[1] in has) { print $3, $4, $5, $6, $1, $2 }' | tail -n 300)
  printf '%s\n' host:replaced "native $(dpkg --print-architecture)" "$replaced" "$owners" "$installed" "$upgrades"
  # The log has local times. Each upgrade gets a line with its time in seconds.
  [ -z "$upgrades" ] || printf '%s\n' "$upgrades" | cut -d ' ' -f 5- | date -f - '+at %s' 2>/dev/null
}

sudo=''
processes=$(list_processes '')
case $processes in *' (deleted)'*) (report_replaced) ;; esac
