#: name alsbot-same
. archive/parts/checksum.sh
now=$($sha256 <"$1" | cut -b 1-64)
[ -n "$now" ] || { echo "$1 can't be read"; exit 1; }
[ "$now" = "$2" ] || { printf 'now=%s\n' "$now"; exit 1; }
