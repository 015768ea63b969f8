#!/bin/sh
# logins.sh ALSBOT SCRIPT runs one script of TestFirstLogins, and defines its commands. It needs new network, mount and PID namespaces.
# The person's account is "me". Host N is an sshd at 127.0.0.N, which is also named hN.test.
set -eu
fail() {
	echo "FAILED: $*"
	exit 1
}
[ $$ = 1 ] || fail "this script mounts over /etc and /home, so it runs only in namespaces of its own"

uid=4200
user() {
	uid=$((uid + 1))
	printf '%s\n' "$1:*:$uid:$uid::/home/$uid:/bin/sh" >>/etc/passwd
	install -d -o $uid /home/$uid
}

me() { setpriv --reuid 4201 --regid 4201 --clear-groups "$@" </dev/null; }

# key NAME [TYPE] makes ~/.ssh/NAME, unless it exists.
key() { [ -f ~/.ssh/"$1" ] || me ssh-keygen -q -t "${2:-ed25519}" -b 2048 -N '' -f ~/.ssh/"$1"; }

# host N KEY [SETTING] starts an sshd that accepts the key for every account except "me" and root.
host() {
	key "$2"
	cp ~/.ssh/"$2.pub" "/run/authorized$1"
	ssh-keygen -q -t ed25519 -N '' -f "/run/hostkey$1"
	echo "127.0.0.$1 h$1.test" >>/etc/hosts
	printf '%s\n' "${3-}" "ListenAddress 127.0.0.$1" "HostKey /run/hostkey$1" "AuthorizedKeysFile /run/authorized$1" "PidFile /run/pid$1" \
		'StrictModes no' 'PasswordAuthentication no' 'DenyUsers me root' 'KexAlgorithms curve25519-sha256' >"/run/sshd$1"
	/usr/sbin/sshd -f "/run/sshd$1" -E "/run/log$1"
	await "/run/pid$1"
}

await() {
	for _ in $(seq 1200); do
		[ ! -e "$1" ] || return 0
		sleep 0.05
	done
	fail "$1 hasn't appeared"
}

# agent SOCKET KEY starts an SSH agent, and moves the private key into it.
agent() {
	me ssh-agent -a "$1" >/dev/null
	me env SSH_AUTH_SOCK="$1" ssh-add -q ~/.ssh/"$2"
	rm ~/.ssh/"$2"
}

has() { grep -qE -e "$2" "$1" || fail "$1 lacks $2"; }
lacks() { ! grep -E -e "$2" "$1" || fail "$1 has $2"; }

# exits STATUS ARGUMENT… runs alsbot, and leaves what it has printed in the file "said".
exits() {
	wanted=$1 status=0
	shift
	me alsbot "$@" >said 2>&1 || status=$?
	cat said
	[ $status = "$wanted" ] || fail "alsbot $* exits with $status"
}

init() {
	rm -f config.yaml
	exits 0 init "$@"
	grep -v '^ *#' config.yaml
}

ssh_reaches() { for name; do me ssh "$name" true || fail "ssh doesn't reach $name"; done; }
ansible_reaches() { me ansible -i "$1" "$2" -m raw -a true >ansible.out 2>&1 || fail "$(cat ansible.out)"; }

# init_from INVENTORY [FLAG…] gives init what ansible-inventory prints.
init_from() {
	me ansible-inventory --list -i "$@" >hosts.json 2>ansible.out || fail "$(cat ansible.out)"
	init --inventory hosts.json
}

# gets_in COUNT checks that alsbot runs a command on that many hosts.
gets_in() {
	me alsbot serve >serve.log 2>&1 &
	await alsbot.sock
	exits 0 'do' uptime @all
	exits 0 check --connect --verbose
	[ "$(grep -c 'logs in, commands run as' said)" = "$1" ] || fail "alsbot doesn't log in to $1 hosts"
}

ip link set lo up
mount -t tmpfs -o mode=755 none /run
mkdir /run/sshd /run/bin /run/etc /run/work
install "$1" /run/bin/alsbot
cp "$2" /run/script
mount -t tmpfs -o mode=755 none /home
mount -t overlay none -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/work /etc
rm -rf /etc/profile.d/* /etc/ansible
sed -i 's/^hosts:.*/hosts: files/' /etc/nsswitch.conf
printf '%s\n' 'StrictHostKeyChecking accept-new' 'HashKnownHosts yes' 'BatchMode yes' 'LogLevel ERROR' >/etc/ssh/ssh_config
user me
user deploy
export HOME=/home/4201 USER=me
umask 022
me mkdir ~/.ssh ~/site
cd ~/site
# shellcheck source=/dev/null
. /run/script
