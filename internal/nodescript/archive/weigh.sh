#: name alsbot-weigh
# Prints how many bytes of files du counts within two seconds. The arguments are those of du.
set -- timeout 2 du -bSD0 "$@"
[ "$(id -u)" = 0 ] || set -- sudo -n "$@"
"$@" 2>/dev/null | tr '\n\0' ' \n' | awk '{ sum += $1 } END { printf "size=%.0f\n", sum }'
