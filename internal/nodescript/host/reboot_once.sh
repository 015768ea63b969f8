#: name alsbot-reboot-once
# Runs the command after $1 only in the boot whose ID is $1. A repeated order is harmless, because a node that has rebooted has another ID.
[ "$(cat /proc/sys/kernel/random/boot_id)" = "$1" ] || exit 0
shift
exec "$@"
