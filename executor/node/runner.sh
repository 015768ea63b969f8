# The runner of one durable command. It claims the run, waits for the command
# and records its status. It has a session of its own, in the directory of the
# run, and needs nothing but open files once it has claimed the run.
#
#	sh -c "$(cat runner.sh)" alsb-run CHILD RUNAS COMMAND PATH LC_ALL UMASK
#
# Its stdin is the command's: /dev/null, or a pipe with one line.
set -u
stat() {
	line=
	read -r line <"/proc/$$/stat"
	fields ${line##*) }
}
fields() { session=$4; shift 19; begun=$1; }

# With KillUserProcesses, logind ends all processes of a login with its connection.
ends_with_session() {
	[ -n "${XDG_SESSION_ID-}" ] || return
	kills=$(busctl --timeout=5 get-property org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager \
		KillUserProcesses KillOnlyUsers) || return
	case $kills in 'b false'?'as 0') return 1 ;; esac
}
# Without a session, a login stays in the service of its SSH server, and most services end all their processes when they stop.
# The command finds that service in ALSBOT_LOGIN_SERVICE.
ends_with_service() {
	[ -d /run/systemd/system ] || return
	service=
	while read -r group; do
		case $group in 0::/system.slice/*.service | *:name=systemd:/system.slice/*.service) service=${group##*/} ;; esac
	done </proc/$$/cgroup
	[ -n "$service" ] || return
	export ALSBOT_LOGIN_SERVICE="$service"
	case $(systemctl show -p KillMode -- "$service") in *=process | *=none) return 1 ;; esac
}
# The runner then asks systemd for a scope of its own, which the command inherits. That needs root or sudo. Without them, the
# command runs within the login.
leave_login() {
	ends_with_session || ends_with_service || return
	scope=alsbot-$$-$begun.scope
	set -- busctl --timeout=5 call org.freedesktop.systemd1 /org/freedesktop/systemd1 org.freedesktop.systemd1.Manager \
		StartTransientUnit 'ssa(sv)a(sa(sv))' "$scope" fail 2 Description s 'A command of alsbot' PIDs au 1 $$ 0
	[ "$(id -u)" = 0 ] || set -- sudo -n "$@"
	"$@" || return
	# systemd answers before it moves the process.
	tries=0
	until grep -qF "/$scope" /proc/$$/cgroup || [ $tries -ge 100 ]; do
		tries=$((tries + 1))
		sleep 0.1
	done
}
stat
# This comes before the claim, so a runner that is killed here has begun nothing.
leave_login </dev/null >/dev/null 2>&1
read -r boot </proc/sys/kernel/random/boot_id
# under numbers of their own: ksh and mksh hand none of these to a command
exec 5>>login 6<>inner 7<>state 8<>exit 9>>out
# Debian's mksh keeps its copy of the first descriptor that an exec replaces:
# this one, lest it be the pipe below, which our caller waits on
exec 9>>out

[ ! -e ".c.$$" ] || rm -f ".c.$$"
printf 'run %s %s %s %s end\n' "$$" "$begun" "$session" "$boot" >".c.$$"
complete=
read -r line <".c.$$" && complete=${line##* }
if [ "$complete" != end ] || ! ln ".c.$$" claim 2>/dev/null; then
	rm -f ".c.$$"
	[ -e claim ] || echo "the claim could not be written"
	exit 0
fi
printf 'claimed\n' >&7
# from here on a power cut must not lose that the run was claimed
dd if=/dev/null of=claim conv=notrunc,fsync 2>/dev/null
# A poll waits for this lock, and so learns at once that the runner has ended.
flock -w 1 0 <&8 2>/dev/null
exec >/dev/null 2>&1
# Only root can shield the runner from the OOM killer. The command gets the old value back.
oom=
if [ -w /proc/1/oom_score_adj ] && read -r oom </proc/$$/oom_score_adj; then (echo -500 >/proc/$$/oom_score_adj); fi

printf 'spawning\n' >&7
# nor that the command may have begun, or people would be told that it never did
dd if=/dev/null of=state conv=notrunc,fsync
setsid /bin/sh -c "$1" alsb-cmd "$2" "$3" "$4" "$5" "$6" "$oom" 3>&6 4>&9 >&5 2>&1 5>&- 6>&- 7>&- 8>&- 9>&-
rc=$?
reached=
{ while read -r who rest; do [ "$who" != cmd ] || { reached=yes; break; }; done <inner; } 2>/dev/null
if [ -z "$reached" ]; then
	# the login ended first; its output is all there is to show
	[ $rc -ne 0 ] || rc=126
	cat login >&9
	echo "alsbot: the login shell ended before the command began" >&9
fi
printf 'exit %s end\n' "$rc" >&8
size=0
{ [ ! -s out ] || size=$(wc -c <out); } && printf 'size %s end\n' "$((size))" >&8
dd if=/dev/null of=exit conv=notrunc,fsync
rm -f login ".c.$$" .t.*
exit 0
