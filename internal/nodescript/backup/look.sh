#: name alsbot-source
# Prints what a backup or a restore needs to know of a host. The first and the last part describe the arguments.
. archive/parts/mount_of.sh
. backup/parts/common.sh
. backup/parts/container.sh
. backup/parts/look.sh
