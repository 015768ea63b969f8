# Follows has_modules.sh and users.sh. Reports what may use the sources of the packages in the arguments, if they have modules.
# shellcheck disable=SC2154
list_packages
for source in $(dpkg-query -W -f '${source:Package}\n' "$@" 2>/dev/null | sort -u); do
  binaries=$(printf '%s\n' "$packages" | awk -v source="$source" '$5 == source { print $1 }')
  # shellcheck disable=SC2086
  has_modules $binaries || continue
  say names "$source" 0
  report_use "$source"
done
say end
