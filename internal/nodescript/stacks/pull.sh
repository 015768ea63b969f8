#: name alsbot-stack-pull
#: as root
# Pulls images by their digests. pull.pl describes the arguments. It ends the pull, and prints "space=PATH", before a disk is full.
# shellcheck disable=SC2046 # The files' texts come in quotes.
pull() {
	LC_ALL=C exec perl -e $(cat stacks/perl/json.pl) -e $(cat stacks/perl/docker.pl) -e $(cat stacks/perl/registry.pl) \
		-e $(cat stacks/perl/pull.pl) -- "$@"
}
cd / || exit
# The puller inherits this setting, and listens for the signal only while it fetches an image.
trap '' USR1
pull "$@" &
puller=$!

set -- '' '' '' '' '' ''
. backup/parts/common.sh
. backup/parts/container.sh
docker_root=$(docker_is_on && ask_docker info --format '{{.DockerRootDir}}' 2>/dev/null)

while kill -0 $puller 2>/dev/null; do
	for disk in "${docker_root:-/var/lib/docker}" /var/lib/containerd; do
		if [ ! -d "$disk" ] || [ "$(room "$disk")" != 0 ]; then continue; fi
		! kill -s USR1 $puller 2>/dev/null || full=$disk
	done
	sleep 0.1
done

wait $puller && exit
[ -n "${full-}" ] || exit 1
say space "$full"

# Docker takes a moment to remove what it has fetched, and the next stack needs that space.
for _ in $(seq 50); do [ "$(room "$full")" != 0 ] || break; sleep 0.2; done
exit 1
