# The functions that find out what a backup of files will read. The arguments of measure are options, and then the paths.
# --exclude=PATTERN leaves files out. --skip-shares leaves out the mounts of file servers, and Docker's images.
# --place=PATH makes a path below the listed ones a place of its own, and
# --divide=PATH does that for each direct child of a listed path. A stack may lack any of its paths.
# --mount=PATH asks whether a disk is still mounted there. live.sh and start.pl describe the other options.
# Each path may have one of the options of check_empty before it. With --secret before it, the path is left out.
#
# Most options become marks, which are lines KEY=VALUE in $temp/marks. What is true of the whole host comes only once, through
# prepare.sh: saved=PATH says that some source has that path, and live.sh describes the other marks.
# shellcheck disable=SC2154,SC2016 # The files before this one set the variables, and perl and sh get programs in quotes.

# measure writes the patterns into the file $temp/excluded, and what the paths lead to into $temp/paths.
measure() {
	must directory cp -- "$temp/shared-marks" "$temp/marks"
	: >"$temp/patterns"
	skips_shares=
	for path; do
		shift
		case $path in
		--exclude=*) printf '%s\n' "${path#*=}" >>"$temp/patterns" ;;
		--place=* | --divide=* | --mount=* | --time=* | --stack-*) printf '%s\n' "${path#--}" >>"$temp/marks" ;;
		--skip-shares) skips_shares=yes ;;
		*) set -- "$@" "$path" ;;
		esac
	done

	find_tops "$@"
	{ cat "$temp/patterns" && each_top patterns_behind_link; } >"$temp/excluded"
	[ -z "$skips_shares" ] || { exclude_shares && exclude_images; }
	[ ! -s "$temp/excluded" ] || { list_kept >"$temp/kept"; each_top require_kept; }

	# These directories have the unfinished work of runs, and the data that a restore has replaced.
	printf '%s\n' ".alsbot-$tag-*" '.alsbot-replaced-*' >>"$temp/excluded"
	must dump survey
	[ "$kind" = compose ] || each_top check_empty
	begin_copies
	live_servers
	check_start
}

# This program of root's prints what each listed path leads to, or nothing if it doesn't exist. A NUL follows each answer.
resolver='for path; do case $path in --*) ;; *) readlink -ez -- "$path" || printf "\0" ;; esac; done'

# find_tops follows the links in the listed paths, because tar by itself would archive only a link. A top is a listed path that gets
# read. A path that doesn't exist costs only itself.
find_tops() {
	as root sh -c "$resolver" resolver "$@" | tr '\n\0' '?\n' >"$temp/resolved"
	: >"$temp/paths"
	: >"$temp/tops"
	next='' absent='' secret='' number=0

	for path; do
		case $path in --*) next=$path && continue ;; esac
		number=$((number + 1)) option=$next next=
		IFS= read -r real

		[ "$option" != --secret ] || { say note "secret $path" && secret=$path && continue; }
		[ "$option" != --may-be-empty ] || say listed "may-be-empty $number"
		[ -n "$real" ] || { [ "$kind" = compose ] || say note "path $path"; absent="$absent $path" && continue; }
		case $real/ in "$dir"/*) fail inside "$path" ;; esac
		case $dir in "${real%/}"/*) say around yes ;; esac

		printf '%s\n' "$real" >>"$temp/paths"
		printf '%s\n' "$number $option" "$path" "$real" >>"$temp/tops"
		say top "$number $(hex "$real")"
	done <"$temp/resolved"

	[ -s "$temp/paths" ] || [ -z "$secret" ] || fail secret "$secret"
	[ -s "$temp/paths" ] || fail path "${absent# }"
}

# each_top FUNCTION calls a function for each top. That is the listed path $path, which has a $number and an $option, and leads to $real.
each_top() { while read -r number option && IFS= read -r path && IFS= read -r real; do "$1" </dev/null; done <"$temp/tops"; }

# patterns_behind_link prints the patterns below a top that is a link. tar sees the path that the link leads to, so they have to name that.
patterns_behind_link() {
	[ "$real" != "$path" ] || return 0
	while IFS= read -r pattern; do
		case $pattern in "$path"/*) printf '%s\n' "$real${pattern#"$path"}" ;; esac
	done <"$temp/patterns"
}

# list_kept prints the tops that the patterns don't leave out as a whole. require_kept ends the script at any other top.
list_kept() {
	while IFS= read -r real; do set -- "$@" "$real"; done <"$temp/paths"
	archiver -cvf /dev/null -P --no-recursion --quoting-style=literal -X - "$@" <"$temp/excluded"
}
require_kept() { grep -qxF -e "$real" -e "$real/" "$temp/kept" || fail excluded "$path"; }

# marked KEY prints the values of the marks with that key.
marked() { sed -n "s/^$1=//p" "$temp/marks"; }

# check_start prints how a stack was started, if the plan asks for that.
check_start() {
	grep -q '^stack-container=' "$temp/marks" || return 0
	# shellcheck disable=SC2046 # The files' texts come in quotes.
	as root timeout 120 perl -e $(cat backup/perl/walk.pl) -e $(cat backup/paths/perl/start.pl) <"$temp/marks" || say note "uncomposed status $?"
}

# exclude_shares leaves out the shares below the tops. It touches none of them, because a share may hang.
exclude_shares() {
	# shellcheck disable=SC2046 # The file's text comes in quotes.
	perl -e $(cat backup/perl/walk.pl) -e 'my @shares = grep is_share($_), sort keys %filesystem;
		while (my $top = <STDIN>) { chomp $top; print "$_\n" for grep index($_, "$top/") == 0, @shares }' \
		<"$temp/paths" >"$temp/shares" || fail dump 'the mounts could not be read'
	[ -s "$temp/shares" ] || return 0

	sed 's/^/note=share /' "$temp/shares"
	sed 's/[][*?\\]/\\&/g' "$temp/shares" >>"$temp/excluded"
}

# exclude_images leaves out Docker's own directory in the first levels of the tops, apart from its volumes.
exclude_images() {
	walk -maxdepth 3 -type d -name image -printf '%h\n' <"$temp/paths" | while IFS= read -r docker; do
		as root test -d "$docker/containers" -a -d "$docker/volumes" -a -d "$docker/network/files" </dev/null || continue
		as root find "$docker" -mindepth 1 -maxdepth 1 ! -name volumes </dev/null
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

# check_empty reports a top that has nothing but directories. With the option --had-files, the top has lost its files.
# With --compare=ARCHIVE it has too, unless that archive shows it empty. With --may-be-empty or no option, nothing is wrong.
check_empty() {
	! grep -qxF "filled=$real" "$temp/contents" || return 0
	# The survey may have failed, so its silence proves nothing.
	[ -z "$(printf '%s\n' "$real" | walk ! -type d -printf . -quit)" ] || return 0

	case $option in
	--had-files) false ;;
	--compare=*) is_empty_in "${option#*=}" ;;
	esac || { say listed "emptied $number" && return; }
	say listed "empty $number"
}

# is_empty_in ARCHIVE reports whether an archive can be read, and has nothing but directories at a top.
is_empty_in() { [ -f "$1" ] && ! { decompressed tar -tf - --no-unquote -- "${real#/}" <"$1" || echo unread; } 2>/dev/null | grep -qv '/$'; }

# survey is the one walk over all that tar will read. It writes the places into $temp/places, and "UID GID PATH" for each SQLite database
# into $temp/databases. $temp/contents has all lines of contents.pl.
survey() {
	# shellcheck disable=SC2046 # The files' texts come in quotes.
	{ cat "$temp/marks" && printf '\0' && walk -printf '%d %y %s %U %p\0' <"$temp/paths"; } |
		as root perl -e $(cat backup/perl/walk.pl) -e $(cat backup/paths/perl/servers.pl) -e $(cat backup/paths/perl/contents.pl) "$kind" \
			>"$temp/contents" || note unsurveyed perl
	sed -En '/^(place|parent|user|others|unmounted)=/p' "$temp/contents" >"$temp/places"
	sed -n 's/^sqlite=//p' "$temp/contents" >"$temp/databases"
}
