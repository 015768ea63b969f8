#: name alsbot-room
# Prints the size and the free bytes of a backup directory's disk, and the directory's files, the newest first.
# The directory needn't exist yet.
LC_ALL=C; export LC_ALL
dir=${1:-$HOME}
above=$dir
until [ -e "$above" ]; do above=$(dirname -- "$above"); done
df -P -k -- "$above" | awk 'NR == 2 { printf "total=%.0f\nfree=%.0f\n", $2 * 1024, $4 * 1024 }'
find -H "$dir" -maxdepth 1 -type f -printf '%T@ file=%s %f\n' 2>/dev/null | sort -rn | head -n 5000 | cut -d ' ' -f 2-
