#: name alsbot-missing-clean
# Removes what any `restore --missing` has unpacked on the disks that the arguments name.
# shellcheck disable=SC2154 # common.sh sets the variables.
. backup/parts/common.sh
for disk; do
	must cleanup as root find "$disk" -mindepth 1 -maxdepth 1 -name ".alsbot-$tag-*" -user root -exec rm -rf --one-file-system -- {} +
done
