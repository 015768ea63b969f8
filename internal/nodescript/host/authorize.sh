#: name alsbot-authorize
# Lets the public key $1 log in as this user. A line that has the key stays as it is, with its options.
# If $2 is a former key, the new line gets the options of its line, such as from="…".
set -e
umask 077
file=$HOME/.ssh/authorized_keys
if grep -sv '^[[:space:]]*#' "$file" | grep -qF -- "$1"; then exit; fi
mkdir -p "$HOME/.ssh"
# Without its end, the last line would swallow the new one.
if [ -s "$file" ] && [ -n "$(tail -c 1 "$file")" ]; then echo >>"$file"; fi
line=''
[ -z "${2-}" ] || line=$(grep -sv '^[[:space:]]*#' "$file" | grep -F -- "$2" | head -n 1)
printf '%s%s alsbot\n' "${line%%"${2-}"*}" "$1" >>"$file"
