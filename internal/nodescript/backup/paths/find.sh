#: name alsbot-find
# Searches the archives on this host for the names of files.
. backup/parts/common.sh
. backup/paths/parts/find.sh

# list_file FILE SIZE lists an archive, unless it has lost its recorded size.
# shellcheck disable=SC2317 # search_each calls this function.
list_file() {
	if [ ! -e "$1" ]; then
		ended missing
	elif [ ! -f "$1" ] || [ ! -r "$1" ]; then
		ended unreadable
	elif [ "$(bytes "$1")" != "$2" ]; then
		ended altered
	else
		list_input <"$1"
	fi
}

search_each list_file "$@"
