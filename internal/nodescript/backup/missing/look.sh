#: name alsbot-missing-look
# Is look.sh for `restore --missing` and `--replace`. It also prints Docker's facts, counts the tables and rows of each database, and
# says which places have files. $1 has the arguments of places.pl and of spots.pl, which have no blanks.
# shellcheck disable=SC2086,SC2046,SC2034,SC2154 # $1 has several words, the files' texts come in quotes, and the parts share the variables.
. archive/parts/mount_of.sh
. backup/parts/common.sh
. backup/parts/container.sh
. backup/parts/docker.sh
list_stacks $1
add_stack_servers
if docker_is_on && root=$(ask_docker info --format 'dockerroot={{urlquery .DockerRootDir}}' 2>/dev/null); then
	echo "$root"
	ask_docker compose version >/dev/null 2>&1 || ! command -v docker-compose >/dev/null || say standalone yes
fi
[ ! -f "$stopped_containers" ] || sed 's/^/stopped=/' "$stopped_containers"

spots=$(printf '%s\n' "$facts" "${root-}" | as root perl -e $(cat backup/perl/walk.pl) -e $(cat backup/missing/perl/bare.pl) \
	-e $(cat backup/missing/perl/spots.pl) -- $1) || fail search 'the places could not be read'
printf '%s\n' "$spots"
printf '%s\n' "$spots" | sed -n 's/^disk=//p' | while IFS= read -r disk; do say free "$(hex "$disk") $(room "$disk")"; done
shift
counts=yes
. backup/parts/look.sh
