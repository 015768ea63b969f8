# Downloads the updates that Debian's archive has for a node.
# It installs nothing, and refreshes the machine's own lists only if it has none.
# It runs in a directory that has the node's dpkg status in the file "status", and leaves the packages in "debs".
# $1 is the node's suite, and the other arguments are those of apt-get.
set -eu
suite=$1
shift
# shellcheck disable=SC2016
list_archives() { apt-get indextargets --format '$(LABEL) $(REPO_URI)' 'Origin: Debian'; }
[ -n "$(list_archives)" ] || apt-get update -qq || true
archives=$(list_archives)

# Prints a source for the suite $2, in the archive with the label $1 that the machine's apt uses.
source_of() {
	archive=$(printf '%s\n' "$archives" | sed -n "s/^$1 //p" | head -n 1)
	[ -n "$archive" ] || { echo "this machine's apt has no lists of the archive $1: add that source, and run apt-get update" >&2; exit 1; }
	echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $archive $2 main"
}

# The lists stay beside the roots, so that a later test fetches only those that have changed.
lists=${XDG_CACHE_HOME:-$HOME/.cache}/alsbot-tests/lists-$suite
own_apt() {
	flock "$lists.lock" apt-get -qq -o "Dir::State=$PWD" -o "Dir::State::status=$PWD/status" -o "Dir::State::lists=$lists" \
		-o "Dir::Cache=$PWD" -o Dir::Cache::archives=debs -o Dir::Cache::pkgcache=all.bin -o Dir::Cache::srcpkgcache=lists.bin \
		-o "Dir::Etc::sourcelist=$PWD/sources.list" -o Dir::Etc::sourceparts=/dev/null -o Dir::Etc::Preferences=/dev/null \
		-o Dir::Etc::PreferencesParts=/dev/null -o APT::Default-Release= -o APT::Sandbox::User=root \
		-o Acquire::Check-Valid-Until=false -o Acquire::Languages=none -o Acquire::Retries=3 "$@"
}

mkdir -p debs/partial "$lists/partial"
{
	source_of Debian "$suite"
	source_of Debian "$suite-updates"
	source_of Debian-Security "$suite-security"
} >sources.list
own_apt update --error-on=any
own_apt --download-only --no-install-recommends "$@"
