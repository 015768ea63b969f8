#: name alsbot-images-expire
#: as root
# Removes the tags that the runs in the arguments have given to images. Docker removes an image with its last tag, unless a container
# uses it. For each run that has no tag left, it prints "expired=RUN".
runs=$*
set -- '' '' '' '' '' ''
. backup/parts/common.sh
. backup/parts/container.sh

docker_is_on || exit
tags=$(ask_docker images --format '{{.Repository}}:{{.Tag}}') || exit

for id in $runs; do
	is_used=
	for kept in $(printf '%s\n' "$tags" | grep -E ":alsbot-$id-[0-9a-f]{12}\$"); do
		run_docker rmi "$kept" >/dev/null 2>&1 || is_used=yes
	done
	[ -n "$is_used" ] || say expired "$id"
done
