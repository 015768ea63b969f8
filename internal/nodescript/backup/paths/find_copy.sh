#: name alsbot-find-copy
# Searches one archive for the names of files. alsbot sends a copy of it as the input, and checks its SHA-256 on the way.
# The last argument is "file" in a first call, which asks whether the host has the archive itself.
. backup/parts/common.sh
. backup/paths/parts/find.sh
[ "$6" = input ] || { say state missing && exit; }

search_each list_input "$1" "$2" "$3" "$4"
