#: name alsbot-renew
# Orders the restart of some units, and doesn't wait for it. A unit that somebody has just stopped stays stopped.
#: as root
systemctl try-restart --no-block -- "$@"
