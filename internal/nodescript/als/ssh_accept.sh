#: name alsbot-accept
key=$1 file=$HOME/.ssh/authorized_keys
umask 077
mkdir -p "$HOME/.ssh" || exit 1
blob=${key#* } blob=${blob%% *}
[ ! -f "$file" ] || ! grep -v '^#' "$file" | grep -q -F -e "$blob" || exit 0
# a last line without an end would swallow the new one
if [ -s "$file" ] && [ -n "$(tail -c 1 "$file")" ]; then echo >>"$file" || exit 1; fi
printf '%s\n' "$key" >>"$file"
