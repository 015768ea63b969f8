#: name alsbot-images
# Prints the stacks of this host, with their files, containers and images. It asks no registry.
# shellcheck disable=SC2046,SC2119 # The files' texts come in quotes, and list_stacks needs no argument.
set -- '' '' '' '' '' ''
. backup/parts/common.sh
. backup/parts/container.sh
. backup/parts/docker.sh

# has_containers reports whether an installed Docker has containers, without asking it. Only root may look into its folder.
has_containers() {
	(PATH=$PATH:/snap/bin && command -v docker >/dev/null) || return
	moved=$(sed -n 's/.*"data-root" *: *"\([^"]*\)".*/\1/p' /etc/docker/daemon.json 2>/dev/null)
	as root find "${moved:-/var/lib/docker}/containers" /var/snap/docker/common/var-lib-docker/containers -mindepth 1 -maxdepth 1 \
		2>/dev/null | grep -q .
}

if ! docker_is_on; then
	! has_containers || say docker off
	say listed yes
	exit
fi

list_stacks
as root timeout 60 perl -e $(cat stacks/perl/json.pl) -e $(cat stacks/perl/docker.pl) -e $(cat stacks/perl/look.pl)
