#: name alsbot-images
# Prints the stacks of this host, with their files, containers and images. It asks no registry.
# shellcheck disable=SC2046 # The files' texts come in quotes.
set -- '' '' '' '' '' ''
. backup/parts/common.sh
. backup/parts/container.sh
. backup/parts/docker.sh

list_stacks
docker_is_on || { say listed yes && exit; }
as root timeout 60 perl -e $(cat stacks/perl/json.pl) -e $(cat stacks/perl/docker.pl) -e $(cat stacks/perl/look.pl)
