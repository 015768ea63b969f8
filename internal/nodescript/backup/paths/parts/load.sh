# The functions that restore files and directories. A restore unpacks them into a new directory, whose path is the variable name.
# shellcheck disable=SC2154,SC2034 # The files before and after this one share the variables.
account=root
roomy=$(local_dir)
unpacked=$roomy/.alsbot-$tag-$run-files

data_dir() { echo "$roomy"; }

start_scratch() { :; }

load() {
	target=${scratch:-$unpacked}
	as root mkdir -p -m 700 -- "$target" || return
	warnings=$(decompressed archiver -xpf - --warning=no-timestamp -C "$target" <"$1" 2>&1) || { echo "$warnings" && return 1; }
	[ -z "$warnings" ] || note tar "$(complaint "$warnings")"
}

switch() { [ -n "${scratch-}" ] || as root mv -T -- "$unpacked" "$name"; }
count() { as root test -d "${scratch:-$name}" && say count "$(as root find "${scratch:-$name}" ! -type d -printf . | wc -c)"; }
clean() { sweep; }
