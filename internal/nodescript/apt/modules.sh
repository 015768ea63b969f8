#: name apt-modules
# Reports what may use the sources of the packages after $2, if they have modules.
# $1 matches the file names of interpreters, and $2 those of modules. users.sh reads the variables.
# shellcheck disable=SC2016,SC2034,SC2154
. apt/parts/shell.sh

interpreters=$1 endings=$2 users=''
shift 2

has_modules() {
  (feed "$(dpkg-query -L "$@" 2>/dev/null)" awk -v endings="$endings" '
    !/^.usr.share.doc\// && $0 ~ endings { found = 1 }
    END { exit !found }')
}

# Most packages have no modules, so the script ends before the shell reads its other parts.
has_modules "$@" || { say end; exit; }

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
