#: name alsbot-service
# Starts or restarts the unit $2, as $1 says. If that fails, the output ends with the unit's journal.
#: as root

systemctl reset-failed -- "$2" 2>/dev/null
systemctl "$1" -- "$2" && exit
journalctl --no-pager --quiet --lines 20 --unit "$2"
exit 1
