#: name alsbot-stacks
# Is look.sh for a host with a source of files. It also prints Docker's facts, and the processes of database servers.
# $1 has the arguments of places.pl, which have no blanks. With "references" among them, it looks into the servers of all stacks too.
# The further arguments are those of look.sh.
# shellcheck disable=SC2086 # $1 has several words.
. archive/parts/mount_of.sh
. backup/parts/common.sh
. backup/parts/container.sh
. backup/parts/docker.sh
list_stacks $1
case " $1 " in *' references '*) add_stack_servers ;; esac
shift
. backup/parts/look.sh
