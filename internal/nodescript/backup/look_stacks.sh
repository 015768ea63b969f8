#: name alsbot-stacks
# Is look.sh for a host with a source of stacks. It also prints Docker's facts, and the servers in the containers of all stacks.
# $1 has the arguments of places.pl, which have no blanks. The further arguments are those of look.sh.
# shellcheck disable=SC2086 # $1 has several words.
. archive/parts/mount_of.sh
. backup/parts/common.sh
. backup/parts/container.sh
. backup/parts/docker.sh
list_stacks references $1
shift
. backup/parts/look.sh
