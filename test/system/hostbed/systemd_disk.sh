# Makes the disk, the network and the cgroup of a node with systemd, and keeps them until the input ends.
# Its arguments are the root that lies below the disk, and a name for the cgroup.
set -eu
# It has to outlive a test that is interrupted, since nothing else would remove the cgroup.
trap '' INT TERM HUP
mount --make-rprivate /
cd "$1"
mount -t tmpfs -o mode=755 disk /mnt
mkdir /mnt/upper /mnt/work /mnt/root
mount -t overlay -o lowerdir=.,upperdir=/mnt/upper,workdir=/mnt/work disk /mnt/root
cd /
# This hides the machine's own systemd and its bus from systemd-nspawn.
mount -t tmpfs -o mode=755 run /run
chroot /mnt/root ip link set lo up

# A machine may have both versions of cgroups. With this mount, systemd-nspawn sees only the second.
mount --bind "$(findmnt -n -f -t cgroup2 -o TARGET)" /sys/fs/cgroup
cgroup=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/$2
mkdir "$cgroup"
echo "$cgroup" >/mnt/cgroup
echo $$
cat >/dev/null
echo 1 >"$cgroup/cgroup.kill"
while grep -qx 'populated 1' "$cgroup/cgroup.events"; do sleep 0.05; done
find "$cgroup" -depth -type d -delete
