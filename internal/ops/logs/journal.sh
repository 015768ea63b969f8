# Prints the last $2 entries of the unit $1. Only root and some groups may read the whole journal.
if ! command -v journalctl >/dev/null 2>&1; then
	echo "why=this system has no journalctl"
	exit 3
fi
if [ "$(id -u)" != 0 ] && sudo -n true >/dev/null 2>&1; then
	exec sudo -n env LC_ALL=C journalctl --no-pager --lines "$2" --unit "$1"
fi
exec env LC_ALL=C journalctl --no-pager --lines "$2" --unit "$1"
