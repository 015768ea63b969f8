# Makes a node's disk, an overlay on the root $1 whose changes stay in memory, and keeps it until the input ends.
set -eu
mount --make-rprivate /
mount -t tmpfs -o mode=755 disk /mnt
mkdir /mnt/upper /mnt/work /mnt/root /mnt/boot /mnt/upper/etc /mnt/upper/usr
# A device with the numbers 0 0 hides what the machine has under that name.
for name in var home root tmp boot run etc/apt etc/dpkg etc/ssh etc/sudoers.d etc/kernel etc/needrestart usr/local .dockerenv; do
	mknod "/mnt/upper/$name" c 0 0
done
mount -t overlay -o "lowerdir=$1,upperdir=/mnt/upper,workdir=/mnt/work" disk /mnt/root
cd /mnt/root
mkdir var home root boot run etc/apt etc/dpkg etc/ssh etc/sudoers.d usr/local .machine
mkdir -m 1777 tmp
mount -t tmpfs -o size=1g,mode=755 boot boot
echo $$
exec cat
