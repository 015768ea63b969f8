#: name alsbot-restic-create
# Installs restic. With variables on its input, it also creates the repository unless that exists. $1 is its directory on this host, or "".
# shellcheck disable=SC2154 # The parts set the variables.
. backup/parts/common.sh
. backup/restic/parts/restic.sh
. backup/parts/install.sh
as root sh -c 'command -v restic' >/dev/null || install_package restic-install restic
[ -n "$variables" ] || exit 0
found=$(open_repository) && exit
# restic would create the path of a share that isn't mounted.
if [ -n "$1" ] && ! as root test -e "$1/config"; then
	parent=$1
	until as root test -e "$parent"; do parent=$(dirname -- "$parent"); done
	[ "$(as root stat -L -c %d -- "$parent")" != "$(stat -c %d /)" ] || fail restic-unmounted
fi
said=$(wrapper='timeout 120' && restic init 2>&1) && exit
case $said in *'already '*) printf '%s\n' "$found" && exit 1 ;; esac
refuse create "$said"
