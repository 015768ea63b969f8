# Turns a new disk into a small Ubuntu. It runs inside the node. Its arguments are the login user, that user's public key,
# the address of the repository and the address for sshd.
set -eu
mkdir -p /var/lib/dpkg/info /var/lib/dpkg/updates /var/lib/apt/lists/partial /var/cache/apt/archives/partial /var/log/apt \
	/etc/apt/apt.conf.d /etc/apt/preferences.d /etc/apt/sources.list.d /usr/local/bin /usr/local/sbin "/home/$1/.ssh"
mkdir -m 1777 /var/tmp
ln -s /run /var/run
ln -s /run/lock /var/lock
: >/var/lib/dpkg/status
echo 'log /var/log/dpkg.log' >/etc/dpkg/dpkg.cfg
echo 'Acquire::Languages "none"; Acquire::Retries "0"; APT::Cache-Start "1048576";' >/etc/apt/apt.conf.d/10small
for suite in bed bed-updates bed-security; do echo "deb [trusted=yes] $3 $suite main"; done >/etc/apt/sources.list

rm -f /etc/os-release /etc/lsb-release /etc/hosts /etc/machine-id /etc/resolv.conf /usr/bin/lsb_release
# The release lies in the future, so that its support doesn't end while these tests are in use.
printf '%s\n' 'PRETTY_NAME="Ubuntu 60.04 LTS"' NAME=Ubuntu ID=ubuntu ID_LIKE=debian 'VERSION_ID="60.04"' VERSION_CODENAME=bed \
	>/etc/os-release
echo "127.0.0.1 localhost $(uname -n)" >/etc/hosts
printf '%s: files\n' passwd group shadow hosts >/etc/nsswitch.conf
tr -d - </run/boot_id >/etc/machine-id

printf '%s\n' root:x:0:0::/root:/bin/sh sshd:x:101:65534::/run/sshd:/bin/false _apt:x:102:65534::/:/bin/false \
	"$1:x:1000:1000::/home/$1:/bin/sh" >/etc/passwd
printf '%s\n' root:x:0: adm:x:4: tty:x:5: nogroup:x:65534: "$1:x:1000:" >/etc/group
printf '%s:*:19000:0:99999:7:::\n' root "$1" >/etc/shadow
echo "$2" >"/home/$1/.ssh/authorized_keys"
chown -R "$1:$1" "/home/$1"
printf '%s\n' "Defaults env_reset, !pam_session, !syslog, !fqdn, secure_path=\"$PATH\"" \
	'root ALL=(ALL) ALL' "$1 ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers
printf '%s required pam_permit.so\n' auth account session >/etc/pam.d/sudo
printf '%s\n' "ListenAddress $4" 'HostKey /etc/ssh/host_key' 'UsePAM no' 'PasswordAuthentication no' 'MaxStartups 100' \
	'KexAlgorithms curve25519-sha256' >/etc/ssh/sshd_config

for name in shutdown reboot halt poweroff init telinit systemctl systemd-run journalctl needrestart unattended-upgrade; do
	rm -f "/sbin/$name" "/bin/$name" "/usr/sbin/$name" "/usr/bin/$name"
done
cat >/sbin/shutdown <<'END'
#!/bin/sh
# This is the shutdown of a test node.
[ "$(id -u)" = 0 ] || { echo 'shutdown: Need to be root' >&2; exit 1; }
echo "${0##*/} $*" >>/var/log/shutdown
kill -USR1 1
END
ln -s shutdown /sbin/reboot
# The node runs the newest kernel that its /boot had when it started.
mv /bin/uname /bin/uname.real
cat >/bin/uname <<'END'
#!/bin/sh
[ "$*" = -r ] && [ -s /run/kernel ] && exec cat /run/kernel
[ "$*" = -v ] && exec echo '#1 SMP'
exec /bin/uname.real "$@"
END
chmod 755 /sbin/shutdown /bin/uname
