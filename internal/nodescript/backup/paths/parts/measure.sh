# The functions that find out what a backup of files will read. The arguments of measure are options, and then the paths.
# --exclude=PATTERN leaves files out, and --also=PATH says that another source of the host has that path.
# --skip-shares leaves out the mounts of file servers, and Docker's images.
# --place=PATH makes a path below the listed ones a place of its own, and
# --divide=PATH does that for each direct child of a listed path. A stack may lack any of its paths.
# --mount=PATH asks whether a disk is still mounted there. live.sh and start.pl describe the other options, which become marks too.
# Each path may have one of the options of check_empty before it. With --secret before it, the path is left out.
# shellcheck disable=SC2154,SC2016 # The files before this one set the variables, and perl and sh get programs in quotes.

# measure writes the patterns into the file $temp/excluded, and what the paths lead to into $temp/paths. tar by itself would archive
# only a link. $temp/covered has the paths of all sources. A path that doesn't exist costs only itself.
measure() {
	: >"$temp/patterns"
	: >"$temp/paths"
	echo "$dir" >"$temp/covered"
	: >"$temp/marks"
	skips_shares=
	for path; do
		shift
		case $path in
		--exclude=*) printf '%s\n' "${path#*=}" >>"$temp/patterns" ;;
		--also=*) as root readlink -e -- "${path#*=}" >>"$temp/covered" ;;
		--dumped=*) printf '%s\n' "${path#--}" >>"$temp/marks" && printf '%s\n' "${path#*=}" >>"$temp/covered" ;;
		--place=* | --mount=* | --pause=* | --time=* | --max-pause=* | --stack-*) printf '%s\n' "${path#--}" >>"$temp/marks" ;;
		--divide=*) printf 'divide=%s\n' "$(as root readlink -m -- "${path#*=}")" >>"$temp/marks" ;;
		--skip-shares) skips_shares=yes ;;
		*) set -- "$@" "$path" ;;
		esac
	done
	cp -- "$temp/patterns" "$temp/excluded"
	next=
	absent=
	secret=
	number=0
	for path; do
		case $path in --*) next=$path && continue ;; esac
		number=$((number + 1)) option=$next next=
		[ "$option" != --secret ] || { say note "secret $path" && secret=$path && continue; }
		[ "$option" != --may-be-empty ] || say listed "may-be-empty $number"
		real=$(as root readlink -e -- "$path") || { [ "$kind" = compose ] || say note "path $path"; absent="$absent $path" && continue; }
		case $real/ in "$dir"/*) fail inside "$path" ;; esac
		case $dir in "${real%/}"/*) say around yes ;; esac
		# tar sees the path that a link leads to, so a pattern has to name that too.
		while IFS= read -r pattern; do
			case $pattern in "$path"/*) printf '%s\n' "$real${pattern#"$path"}" ;; esac
		done <"$temp/patterns" >>"$temp/excluded"
		[ ! -s "$temp/excluded" ] || archiver -cvf /dev/null -P --no-recursion -X - "$real" <"$temp/excluded" | grep -q . || fail excluded "$path"
		printf '%s\n' "$real" | tee -a "$temp/covered" >>"$temp/paths"
		say top "$number $(hex "$real")"
		[ -z "$skips_shares" ] || { exclude_shares "$real" && exclude_images "$real"; }
		[ "$kind" = compose ] || check_empty "$number" "$real" "$option"
	done
	[ -s "$temp/paths" ] || [ -z "$secret" ] || fail secret "$secret"
	[ -s "$temp/paths" ] || fail path "${absent# }"

	# These directories have the unfinished work of runs, and the data that a restore has replaced.
	printf '%s\n' ".alsbot-$tag-*" '.alsbot-replaced-*' >>"$temp/excluded"
	begin_copies
	live_servers
	must dump survey
	check_start
}

# marked KEY prints the values of the options with that name.
marked() { sed -n "s/^$1=//p" "$temp/marks"; }

# check_start prints how a stack was started, if the plan asks for that.
check_start() {
	grep -q '^stack-container=' "$temp/marks" || return 0
	# shellcheck disable=SC2046 # The files' texts come in quotes.
	as root timeout 120 perl -e $(cat backup/perl/walk.pl) -e $(cat backup/paths/perl/start.pl) <"$temp/marks" || say note "uncomposed status $?"
}

# exclude_shares PATH leaves out the shares below a path. It touches none of them, because a share may hang.
exclude_shares() {
	# shellcheck disable=SC2046 # The file's text comes in quotes.
	perl -e $(cat backup/perl/walk.pl) -e 'print "$_\n" for grep { index($_, "$ARGV[0]/") == 0 and is_share($_) } sort keys %filesystem' \
		"$1" >"$temp/shares" || fail dump 'the mounts could not be read'
	sed 's/^/note=share /' "$temp/shares"
	sed 's/[][*?\\]/\\&/g' "$temp/shares" >>"$temp/excluded"
}

# exclude_images PATH leaves out Docker's own directory near the top of a path, apart from its volumes.
exclude_images() {
	printf '%s\n' "$1" | walk -maxdepth 4 -type d -path '*/image/*' -printf '%h\n' | sort -u | while IFS= read -r image; do
		as root test -d "${image%/*}/containers" -a -d "${image%/*}/volumes" -a -d "${image%/*}/network/files" </dev/null || continue
		as root find "${image%/*}" -mindepth 1 -maxdepth 1 ! -name volumes </dev/null
	done | sed 's/[][*?\\]/\\&/g' >"$temp/images" && cat "$temp/images" >>"$temp/excluded"
}

# walk EXPRESSION... runs find on what tar will read below the paths of its input.
walk() { walk_without "$temp/excluded" -true "$@"; }

# walk_without PATTERNS ACTION EXPRESSION... is walk for a file of patterns. find takes the action for each path that it leaves out.
walk_without() (
	patterns=$1 action=$2
	shift 2
	set -- -path "$(printf %s "$dir" | sed 's/[][*?\\]/\\&/g')" ')' -prune "$action" -o "$@"
	while IFS= read -r pattern; do set -- -path "$pattern" -o -path "*/$pattern" -o "$@"; done <"$patterns"
	set -- -ignore_readdir_race '(' "$@"
	tac | {
		while IFS= read -r path; do set -- "$path" "$@"; done
		as root find "$@" 2>/dev/null
	}
)

# check_empty NUMBER PATH OPTION reports a listed path that has nothing but directories. With --had-files, the path has lost its files.
# With --compare=ARCHIVE it has too, unless that archive shows it empty. With --may-be-empty or no option, nothing is wrong.
check_empty() {
	[ -z "$(printf '%s\n' "$2" | walk ! -type d -printf . -quit)" ] || return 0
	case $3 in
	--had-files) false ;;
	--compare=*) [ -f "${3#*=}" ] && ! { tar "$zip" -tf - --no-unquote -- "${2#/}" <"${3#*=}" || echo unread; } 2>/dev/null | grep -qv '/$' ;;
	esac || { say listed "emptied $1" && return; }
	say listed "empty $1"
}

# survey walks what tar will read. It writes the places into $temp/places, and "UID GID PATH" for each SQLite database into $temp/databases.
survey() {
	# shellcheck disable=SC2046 # The files' texts come in quotes.
	walk -printf '%d %y %s %U %p\0' <"$temp/paths" | as root perl -e $(cat backup/perl/walk.pl) -e $(cat backup/paths/perl/contents.pl) \
		"$(cat "$temp/covered")" "$(cat "$temp/marks")" "$kind" >"$temp/contents" || note unsurveyed perl
	sed -En '/^(place|parent|user|others|unmounted)=/p' "$temp/contents" >"$temp/places"
	sed -n 's/^sqlite=//p' "$temp/contents" >"$temp/databases"
}
