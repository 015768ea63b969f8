#: name alsbot-known
file=$HOME/.ssh/known_hosts
umask 077
mkdir -p "$HOME/.ssh" && touch "$file" || exit 1
# names in the file may be hashed, and only ssh-keygen finds those
lines() {
  if command -v ssh-keygen >/dev/null; then ssh-keygen -F "$1" -f "$file" 2>/dev/null
  else awk -v h="$1" '{ n = split($1, a, ","); for (i = 1; i <= n; i++) if (a[i] == h) print }' "$file"; fi
}
other=
for line; do
  ip=${line%% *} type=${line#* } type=${type%% *}
  case $(lines "$ip" | awk -v t="$type" '$1 !~ /^[#@]/ && $2 == t { print $3; exit }') in
  "${line##* }") ;;
  '')
    if [ -s "$file" ] && [ -n "$(tail -c 1 "$file")" ]; then echo >>"$file" || exit 1; fi
    printf '%s\n' "$line" >>"$file" || exit 1
    ;;
  *) other="$other $ip" ;;
  esac
done
[ -n "$other" ] || exit 0
set -- $other
echo "why=the core knows another host key of $*. If the node was reinstalled, remove the old one: ssh-keygen -R $1"
exit 1
