# The node side of a durable command. A call sends all of it as one argument of
# one exec request. It needs only a POSIX sh and what Ubuntu 12.04 ships:
#
#	sh -c "$(cat node.sh)" alsb VERB BASE OWNER NONCE ID [ARGUMENT ...]
#
#	start OFF MAX FROM RUNAS COMMAND RUNNER CHILD [input]	start the run, unless it
#				is there; with input, stdin has the line for its stdin
#	poll OFF MAX FROM WAIT		print its state and output; wait WAIT seconds for news
#	revoke OFF MAX FROM		keep it from beginning, if it has not begun
#	cancel GRACE			revoke it, or end its processes
#	clean DAYS			delete its output, keep a tombstone for DAYS
#	list				print every run in BASE (ID is -), and the time of its
#				exit file: its end, or its start if it has not ended
#
# A run is a directory BASE/ID:
#
#	cmd	user and command, as first requested
#	claim	"run PID START SID BOOT end" or "revoked 0 0 0 0 end"; the first
#		process to link it decides for good whether the command runs
#	state	"claimed", then "spawning", written before the command is forked
#	inner	/proc/PID/stat of the login (su) and of the command (cmd)
#	out	what the command printed; login has what its login shell printed
#	exit	"exit STATUS end" and "size BYTES end"
#	cancel	a cancel was requested
#
# state, inner and exit get spare room first and are then only overwritten, so that
# a full disk cannot lose a status. cmd and claim are written under another name and
# linked: they are there complete or not at all, and the first one stays.
#
# Every step of a run pays for the processes of this script, so it prefers the shell's own commands.
set -u
newline='
'
path=$PATH lc=${LC_ALL-} mask= me=
while [ -z "$me" ] && read -r key first second rest; do
	case $key in Umask:) mask=$first ;; Uid:) me=$second ;; esac
done </proc/$$/status
# Linux shows the umask only from 4.7 on.
[ -n "$mask" ] || mask=$(umask)
umask 077
PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
export PATH LC_ALL
unset TIME_STYLE QUOTING_STYLE BLOCK_SIZE POSIXLY_CORRECT
verb=$1 base=$2 owner=$3 nonce=$4 id=$5
shift 5

say() { printf '\nALSB1 %s %s\n' "$nonce" "$*"; }
end() { printf 'ALSB1 %s end sum=%s\n' "$nonce" "$1"; exit 0; }
# die CODE DETAIL...: report an error, with the detail on one line
die() { set -f; code=$1; shift; set -- $*; say "error=$code $*"; exit 0; }
# full DETAIL: report a failed write, and on which file system
full() {
	fs=$(df -P . 2>/dev/null | tail -n 1)
	left=$(df -P -i . 2>/dev/null | tail -n 1)
	case $1 in
	'' | *'No space'* | *quota* | *'I/O error'*) die space "$fs; inodes: $left" ;;
	esac
	die write "$1; $fs"
}
# must COMMAND...: run a command that writes. If it fails, run it again to learn why.
must() { "$@" 2>/dev/null || why=$("$@" 2>&1) || full "$why"; }
make_dir() { [ -d "$1" ] || mkdir "./$1" || [ -d "$1" ]; }
# put NAME TEXT: create the file NAME, unless it is there. Set linked if this call has made it.
put() {
	linked=
	[ ! -e "$1" ] || return 0
	[ ! -e ".t.$$" ] || rm -f ".t.$$"
	printf '%s\n' "$2" >".t.$$" && [ "$(cat ".t.$$")" = "$2" ] && ln ".t.$$" "$1" 2>/dev/null && linked=yes
	# the runner removes the draft of cmd together with its own files
	[ "$1$linked" = cmdyes ] || rm -f ".t.$$"
	[ -e "$1" ]
}
# reserve NAME: append spare room, which disturbs no other writer. read takes a
# line byte by byte, so the first two lines are empty.
reserve() { printf '\n\n%4092s.\n' ' ' >>"$1" && [ -s "$1" ]; }
nap() { sleep "${1:-0.1}" 2>/dev/null || sleep 1; }
now() { read -r up rest </proc/uptime; up=${up%%.*}; }

# judge_dir DIR FIELDS...: add to why what is unsafe about DIR, from its line of ls -ldn
judge_dir() {
	mode=${2-} uid=${4-} gid=${5-}
	case $1:$mode in
	"$here:drwx------"*) [ "$uid" != "$me" ] || why="$why ok" ;;
	"$here":*) why="$why $1 has mode $mode, not drwx------" ;;
	*:?????????[tT]*) ;;
	*:????????w*) why="$why $1 can be written by others" ;;
	*:?????w*) [ "$gid" = 0 ] || why="$why $1 can be written by group $gid" ;;
	esac
	[ "$uid" = 0 ] || [ "$uid" = "$me" ] || why="$why $1 belongs to user $uid"
}
# enter: go to BASE, and refuse one that others could tamper with
enter() {
	case $base in
	/*) cd / ;;
	*) [ -n "${HOME-}" ] && cd "$HOME" 2>/dev/null ;;
	esac || die unsafe "the login user has no home directory"
	rest=$base
	while [ -n "$rest" ]; do
		part=${rest%%/*}
		case $rest in */*) rest=${rest#*/} ;; *) rest= ;; esac
		[ -n "$part" ] || continue
		if [ ! -d "$part" ]; then
			[ "$make" = make ] || return 1
			must make_dir "$part"
		fi
		[ -n "$rest" ] || [ ! -h "$part" ] || die unsafe "$(pwd -P)/$part is a symbolic link"
		cd -P "./$part" 2>/dev/null || die unsafe "$(pwd -P)/$part cannot be entered"
	done
	here=$PWD dir=$PWD
	set -- "$dir"
	while [ "$dir" != / ]; do
		dir=${dir%/*}
		[ -n "$dir" ] || dir=/
		set -- "$dir" "$@"
	done
	# ls sorts by name, which puts each directory before those below it
	why= IFS=$newline
	set -f
	for line in $(ls -ldn "$@"); do
		unset IFS
		[ $# -gt 0 ] || die unsafe "$here has a line end in its name"
		judge_dir "$1" $line
		shift
	done
	set +f
	unset IFS
	[ "$why" = ' ok' ] || die unsafe "$why"
	if [ ! -e .owner ]; then
		[ "$make" = make ] || return 0
		must put .owner "$owner end"
	fi
	who= complete=
	read -r who complete <.owner
	[ "$who $complete" = "$owner end" ] || die foreign "$who in $here/.owner"
}

# stat PID: set state, parent, session and begun from /proc, or fail
stat() {
	line=
	{ read -r line <"/proc/$1/stat"; } 2>/dev/null || return 1
	fields ${line##*) }
}
fields() {
	[ $# -ge 20 ] || return 1
	state=$1 parent=$2 session=$4
	shift 19
	begun=$1
}
alive() { stat "$1" && [ "$begun" = "$2" ] && [ "$state" != Z ] && [ "$state" != X ]; }

# members: set pids to the live processes of the command. Its sessions are in
# inner. The kernel reuses no session number while the session has members, so it
# is ours if its leader is gone or is the process in inner.
members() {
	pids= sessions=' ' su= cmd=
	{
		while read -r who pid line; do
			# A line that is written during the read lacks its start, and its fields are shifted.
			case $who:$line in su:*' end' | cmd:*' end') ;; *) continue ;; esac
			fields ${line##*) } || continue
			wasbegun=$begun wassession=$session
			if stat "$wassession" && [ "$pid" = "$wassession" ] && [ "$begun" != "$wasbegun" ]; then
				continue
			fi
			sessions="$sessions$wassession "
			case $who in su) su=$pid ;; cmd) cmd=$pid; break ;; esac
		done <inner
	} 2>/dev/null
	[ "$sessions" != ' ' ] || return 0
	for proc in /proc/[0-9]*; do
		stat "${proc#/proc/}" || continue
		case $state in Z | X) continue ;; esac
		# the session of a login that has not reached the command yet
		[ -z "$cmd" ] && [ "$parent" = "$su" ] && sessions="$sessions$session "
		case $sessions in *" $session "*) pids="$pids ${proc#/proc/}" ;; esac
	done
	return 0
}

# ended: succeed if the status is on record; set rc, and size if it is there
ended() {
	a= b= c= d= e= f=
	{ { read -r a b c; read -r d e f; } <exit; } 2>/dev/null
	[ "$a $c" = 'exit end' ] || return 1
	case $b in '' | *[!0-9]*) return 1 ;; esac
	rc=$b size=
	[ "$d $f" = 'size end' ] && size=$e
	return 0
}
began() {
	a= b=
	{ { read -r a; read -r b; } <state; } 2>/dev/null
	[ "$b" = spawning ]
}
# look: set is (the state), rc and size. The order of the checks matters: a command
# may end between any two of them.
look() {
	is=corrupt rc=- size=
	[ -e claim ] || { is=prepared; return; }
	kind= runner= start= sid= boot= complete= now=
	{ read -r kind runner start sid boot complete <claim; } 2>/dev/null
	case $kind$complete in
	revokedend) is=revoked; return ;;
	runend) ;;
	*) return ;;
	esac
	read -r now </proc/sys/kernel/random/boot_id
	if ended && { [ -n "$size" ] || [ "$boot" != "$now" ] || ! alive "$runner" "$start"; }; then
		is=finished
	elif [ "$boot" = "$now" ] && alive "$runner" "$start"; then
		is=running rc=-
	elif ended; then
		is=finished
	elif [ "$boot" != "$now" ]; then
		if began; then is=rebooted; else is=notbegun; fi
	else
		members
		if [ -n "$pids" ]; then is=orphan; elif began; then is=lost; else is=notbegun; fi
	fi
}
measure() { [ -n "$size" ] || { [ -s out ] && size=$(wc -c 2>/dev/null <out) && size=$((size)); } || size=0; }

# part OFF LEN: print that part of out, and end the shell. It copies the middle in
# whole blocks, twice as fast as through pipes.
part() {
	[ "$2" -gt 4096 ] || exec dd if=out ibs=1 obs=4096 skip="$1" count="$2" 2>/dev/null
	lead=$(((65536 - $1 % 65536) % 65536))
	if [ $((lead + 65536)) -gt "$2" ]; then
		tail -c "+$(($1 + 1))" out | head -c "$2"
		exit
	fi
	[ $lead -eq 0 ] || tail -c "+$(($1 + 1))" out | head -c $lead
	blocks=$((($2 - lead) / 65536)) skip=$((($1 + lead) / 65536))
	dd if=out bs=65536 skip=$skip count=$blocks 2>/dev/null
	left=$(($2 - lead - blocks * 65536))
	[ $left -eq 0 ] || tail -c "+$(($1 + $2 - left + 1))" out | head -c $left
	exit
}
# sha256 BYTES: become a program that prints the sum of stdin as its first word.
# openssl starts slower and is three times as fast.
sha256() {
	if [ "$1" -gt 16777216 ] && command -v openssl >/dev/null; then exec openssl dgst -sha256 -r; fi
	exec sha256sum
}
# answer OFF MAX FROM: print state and output, and at the end the sum from FROM on
answer() {
	measure
	n=$((size - $1)) sum=-
	[ "$n" -le "$2" ] || n=$2
	if [ "$n" -lt 0 ] || [ ! -e out ]; then n=0; fi
	say "state=$is rc=$rc size=$size off=$1 len=$n"
	# the output is summed while it travels
	if [ "$n" -gt 0 ]; then part "$1" "$n" & fi
	if [ "$is" != running ] && [ "$is" != orphan ] && [ $(($1 + n)) -eq "$size" ] && [ "$3" -lt "$size" ]; then
		sum=$(part "$3" $((size - $3)) | sha256 $((size - $3)))
	fi
	wait
	end "${sum%% *}"
}
none() { say 'state=none rc=- size=0 off=0 len=0'; end -; }
# open: create the directory of the run and go there
open() {
	must make_dir "$id"
	[ ! -h "$id" ] && cd "./$id" || die unsafe "$here/$id is not a directory"
}

# launch START-ARGUMENTS: start the runner, which closes its stdout when it has
# claimed the run. Our stdin is the stdin of the command.
launch() { exec setsid /bin/sh -c "$6" alsb-run "$7" "$4" "$5" "$path" "$lc" "$mask" 2>&1; }
start() {
	same="${4:--} $5" linked=
	[ -e claim ] || must put cmd "$same"
	[ -n "$linked" ] || [ ! -e cmd ] || [ "$(cat cmd)" = "$same" ] || die conflict "$here/$id holds another command"
	if [ ! -e claim ]; then
		for f in state inner exit; do must reserve $f; done
		if [ -z "${8-}" ]; then
			why=$(launch "$@" </dev/null &)
		else
			# a secret: it is in the memory of this shell and then in a pipe, and goes with them
			IFS= read -r input || die request "the command's input did not come whole"
			why=$(launch "$@" <<-END &
				$input
			END
			)
		fi
		[ -e claim ] || full "starting: $why"
	fi
	look
	answer "$1" "$2" "$3"
}

# await SECONDS: wait that long, or until the runner ends. The runner's lock on exit
# only saves processes. Without it, or without flock, this is a short nap.
await() {
	why=$(flock -s -w "$1" 0 2>&1 <exit)
	[ "$?$why" != 1 ] || return 0
	look
	case $is in running | orphan) nap 0.25 ;; esac
}
# poll waits before it looks for output, so that lines which follow each other share a call.
poll() {
	look
	first=$is wait=$4 pause=0.5
	[ "$is" != orphan ] || [ "$wait" -lt 2 ] || wait=2
	now
	until=$((up + wait))
	while [ "$is" = "$first" ] && [ "$up" -lt "$until" ]; do
		case $is in running | orphan) ;; *) break ;; esac
		await $pause
		look
		measure
		[ "$size" -le "$1" ] || break
		# a byte now and then, or nobody would notice that the reader has left
		[ $pause = 0.5 ] || printf '\n' || exit 1
		case $pause in 0.5) pause=1 ;; 1) pause=2 ;; *) pause=3 ;; esac
		now
	done
	answer "$1" "$2" "$3"
}

# forbid: make sure that it has begun or never will
forbid() {
	(put claim 'revoked 0 0 0 0 end') 2>/dev/null || full 'revoking'
	look
}
revoke() {
	forbid
	answer "$1" "$2" "$3"
}
# cancel GRACE: send TERM to each process once and, after GRACE seconds, KILL
cancel() {
	forbid
	if [ "$is" = running ] || [ "$is" = orphan ] || { [ "$is" = finished ] && [ -e cancel ]; }; then
		(: >cancel) 2>/dev/null
		told=' '
		now
		until=$((up + $1))
		while members && look && [ "$is$pids" != finished ]; do
			for p in $pids; do
				case $told in *" $p "*) continue ;; esac
				kill -TERM "$p" 2>/dev/null
				told="$told$p "
			done
			case $is in running | orphan | finished) ;; *) break ;; esac
			now
			[ "$up" -lt "$until" ] || break
			nap
		done
		now
		until=$((up + 5))
		while members && look && [ "$up" -lt "$until" ]; do
			case $is$pids in finished | lost | rebooted | notbegun) break ;; esac
			for p in $pids; do kill -KILL "$p" 2>/dev/null; done
			nap
			now
		done
	fi
	measure
	say "state=$is rc=$rc size=$size off=0 len=0"
	end -
}

# clean DAYS: keep claim and exit, so that a late start finds them, and delete the
# ones that are older than DAYS
clean() {
	look
	measure
	case $is in
	finished | revoked) rm -f out login inner cancel cmd state .t.* .c.* ;;
	lost | rebooted | notbegun | corrupt) rm -f out login inner cancel cmd .t.* .c.* ;;
	*) die busy "$here/$id is $is" ;;
	esac
	touch claim
	cd "$here" || exit 1
	IFS=$newline
	set -f
	for old in $(find . -name claim -mtime "+$1"); do
		old=${old%/claim}
		old=${old#./}
		case $old in '' | *[!a-z0-9-]*) continue ;; esac
		[ -e "$old/cmd" ] || [ -e "$old/out" ] && continue
		rm -f "./$old/claim" "./$old/exit" "./$old/state" && rmdir "./$old"
	done 2>/dev/null
	unset IFS
	say "state=$is rc=$rc size=$size off=0 len=0"
	end -
}

list() {
	find . -mindepth 2 -maxdepth 2 -type f -regex './[a-z0-9-]+/exit' -printf "\nALSB1 $nonce at=%Ts run=%h\n" 2>/dev/null
	for run in *; do
		case $run in *[!a-z0-9-]*) continue ;; esac
		[ -d "$run" ] && [ ! -h "$run" ] && cd "./$run" || continue
		look
		measure
		what=
		[ ! -f cmd ] || IFS= read -r what <cmd
		printf '\nALSB1 %s run=%s state=%s rc=%s size=%s cmd=%.300s\n' "$nonce" "$run" "$is" "$rc" "$size" "$what"
		cd "$here" || exit 1
	done
	end -
}

make=
case $verb in start | revoke | cancel) make=make ;; esac
case $id in *[!a-z0-9-]*) die request "bad id" ;; esac
if ! enter; then
	[ "$verb" != list ] || end -
	none
fi
case $verb in
start | revoke | cancel) open ;;
poll | clean)
	[ -d "$id" ] || none
	[ ! -h "$id" ] && cd "./$id" || die unsafe "$here/$id is not a directory"
	;;
esac
case $verb in
start | poll | revoke | cancel | clean | list) "$verb" "$@" ;;
*) die request "bad verb" ;;
esac
