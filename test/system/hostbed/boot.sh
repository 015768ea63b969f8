# The first process of a node, whose end is the end of all the others. Its arguments are the node's name and its boot ID.
# It ends when the node's shutdown signals it, or when its input ends, as it does when the test dies.
set -eu
read -r outside _ </proc/self/stat
cd /mnt/root
mount -t proc proc proc
mount -t tmpfs -o mode=755 run run
mount -t tmpfs -o mode=755 dev dev
mknod -m 666 dev/null c 1 3
mknod -m 666 dev/zero c 1 5
mknod -m 666 dev/random c 1 8
mknod -m 666 dev/urandom c 1 9
mknod -m 666 dev/tty c 5 0
mkdir -m 1777 dev/pts dev/shm run/lock
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx /proc/self/fd dev/
ln -s fd/0 dev/stdin
ln -s fd/1 dev/stdout
ln -s fd/2 dev/stderr
echo "$1" >proc/sys/kernel/hostname
echo "$2" >run/boot_id
mount --bind -o ro proc/sys proc/sys
mount --bind run/boot_id proc/sys/kernel/random/boot_id
[ ! -e proc/sysrq-trigger ] || mount --bind dev/null proc/sysrq-trigger
pivot_root . .machine
cd /
umount -l /.machine
trap 'sleep 0.2; exit 0' USR1
exec 3<&0
cat <&3 >/dev/null &
echo "$outside"
wait $!
