#: name apt-forecast
# Reports what would run old code if the packages of $3 were replaced now. $1 and $2 are as in ask.sh. It changes nothing.
# shellcheck disable=SC2016,SC2034,SC2086,SC2154
. apt/parts/shell.sh
. apt/parts/processes.sh
. apt/parts/oldcode.sh
. apt/parts/users.sh
. apt/parts/modules.sh
. apt/parts/old_scripts.sh

never=$1 exclude=$2 only=$3
files=$(dpkg-query -L $only 2>/dev/null)
in_use=$(root sh -c 'cd /proc/ && LC_ALL=C grep -sHE "^[^ ]+ ..x. [^/]*/(usr|opt|lib[^/]*|s?bin)/" [0-9]*/maps' |
  sed '/ (deleted)$/!s/$/ (deleted)/')
old=$(group_processes "$files$newline$in_use$newline$(list_processes all)" | judge_groups | sort)
# The installation is still to come, so every process is older than it.
old=$old$newline$(find_old_scripts "$(list_modules | awk '{ $3 = "1e12"; print }')")
report_old_code
# A package restarts its own services, also those that only read its files.
for unit in $(printf '%s\n' "$files" | sed -n 's,^.*/systemd/system/\([^/@]*[.]service\)$,\1,p'); do
  if show_unit "$unit" && [ "$substate" = running ] && ! is_unsafe $aliases; then say old restart "$unit"; fi
done
say end
