# The functions for files and directories. A restore unpacks them into a new directory, whose path is the second argument.
# shellcheck disable=SC2154,SC2034 # The files before and after this one share the variables.
into=$2
shift 2
account=root
roomy=$(local_dir)
unpacked=$roomy/.alsbot-$tag-$run-files

archiver() { as root tar --acls --xattrs --xattrs-include='*' "$@"; }

data_dir() { echo "$roomy"; }

# measure checks the arguments of dump: options that exclude patterns, and then paths. It writes the patterns into a file.
measure() {
	for path; do
		shift
		case $path in --exclude=*) printf '%s\n' "${path#*=}" ;; *) set -- "$@" "$path" ;; esac
	done >"$temp/patterns"
	cp -- "$temp/patterns" "$temp/excluded"
	for path; do
		real=$(as root readlink -e -- "$path") || fail path "$path"
		case $real/ in "$dir"/*) fail inside "$path" ;; esac
		case $dir in "${real%/}"/*) say around yes ;; esac
		# tar sees the path that a link leads to, so a pattern has to name that too.
		while IFS= read -r pattern; do
			case $pattern in "$path"/*) printf '%s\n' "$real${pattern#"$path"}" ;; esac
		done <"$temp/patterns" >>"$temp/excluded"
		[ ! -s "$temp/excluded" ] || archiver -cvf /dev/null -P --no-recursion -X - "$real" <"$temp/excluded" | grep -q . || fail excluded "$path"
	done
}

# dump archives what each path leads to. tar by itself would archive only the link.
dump() {
	for path; do
		shift
		case $path in --exclude=*) continue ;; esac
		path=$(as root readlink -e -- "$path") || return
		set -- "$@" "$path"
	done
	archiver -czf - --sparse --warning=no-file-ignored --anchored --no-wildcards --exclude="$dir" \
		--no-anchored --wildcards -X - "$@" <"$temp/excluded"
	# With status 1, files have changed while tar read them, and the archive is complete.
	[ $? -le 1 ]
}

inspect() {
	{ tar -tvzf - --numeric-owner -P <"$1" && echo complete; } | awk '
		$0 == "complete" { complete = 1; next }
		{ size += $3 + 4096; files += !/^d/ }
		END { printf "count=%d\nunpacked=%.0f\n", files, size; exit !complete }'
}

start_scratch() { :; }

load() {
	target=${scratch:-$unpacked}
	as root mkdir -p -m 700 -- "$target" || return
	warnings=$(archiver -xpzf - --warning=no-timestamp -C "$target" <"$1" 2>&1) || { echo "$warnings" && return 1; }
	[ -z "$warnings" ] || say warning "$(complaint "$warnings")"
}

switch() { [ -n "${scratch-}" ] || as root mv -T -- "$unpacked" "$into"; }
count() { as root test -d "${scratch:-$into}" && say count "$(as root find "${scratch:-$into}" ! -type d -printf . | wc -c)"; }
clean() { sweep; }
