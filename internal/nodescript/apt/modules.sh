#: name apt-modules
# Reports what may use the sources of the packages after $2, if they have modules. has_modules.sh takes the first two arguments.
# shellcheck disable=SC2154
. apt/parts/shell.sh
. apt/parts/has_modules.sh
. apt/parts/apt.sh
. apt/parts/processes.sh
. apt/parts/oldcode.sh
. apt/parts/users.sh

list_packages
for source in $(dpkg-query -W -f '${source:Package}\n' "$@" 2>/dev/null | sort -u); do
  binaries=$(printf '%s\n' "$packages" | awk -v source="$source" '$5 == source { print $1 }')
  # shellcheck disable=SC2086
  has_modules $binaries || continue
  say names "$source" 0
  report_use "$source"
done
say end
