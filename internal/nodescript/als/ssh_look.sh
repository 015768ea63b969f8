#: name alsbot-keys
# the system user's own key, if there is one, and the host's keys, without their comments
own=
for type in rsa ecdsa ed25519; do
  if [ -z "$own" ] && [ -f "$HOME/.ssh/id_$type" ] && [ -f "$HOME/.ssh/id_$type.pub" ]; then
    own=$(head -n 1 "$HOME/.ssh/id_$type.pub" | cut -d ' ' -f 1,2)
    printf 'fingerprint=%s\n' "$(ssh-keygen -l -f "$HOME/.ssh/id_$type.pub")"
  fi
  if [ -f /etc/ssh/ssh_host_${type}_key.pub ]; then
    printf '%s=%s\n' "$type" "$(head -n 1 /etc/ssh/ssh_host_${type}_key.pub | cut -d ' ' -f 1,2)"
  fi
done
echo "own=$own"
