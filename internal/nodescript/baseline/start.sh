#: name alsbot-start
# Orders the start of some units, and doesn't wait for it. systemd refuses to start a unit that has failed too often, until it is reset.
#: as root

systemctl reset-failed -- "$@" 2>/dev/null
systemctl start --no-block -- "$@"
