#: name alsbot-key
umask 077
mkdir -p "$HOME/.ssh" || exit 1
# a key that is there stays, also one without its public half
[ -e "$HOME/.ssh/id_rsa" ] || exec ssh-keygen -q -t rsa -b 4096 -N '' -C "$1" -f "$HOME/.ssh/id_rsa"
ssh-keygen -y -P '' -f "$HOME/.ssh/id_rsa" >"$HOME/.ssh/id_rsa.pub.alsbot" && mv "$HOME/.ssh/id_rsa.pub.alsbot" "$HOME/.ssh/id_rsa.pub"
