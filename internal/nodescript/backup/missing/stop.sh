#: name alsbot-replace-stop
# Stops the containers that the arguments name. It lists them first, so that a later run starts them if this one doesn't.
# shellcheck disable=SC2154,SC2034 # The parts share the variables.
. backup/parts/common.sh
. backup/parts/container.sh
patience=600

{ printf '%s\n' "$@" >>"$stopped_containers" && sync -- "$stopped_containers"; } || fail directory
must stop run_docker stop -- "$@"
