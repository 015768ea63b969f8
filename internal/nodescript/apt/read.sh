#: name apt-read
# Reads a node's updates, and changes nothing outside alsbot's own directory. $2 has the patterns of os.exclude. $1 is one of:
#   state      only the state of dpkg, and whether a reboot is needed
#   inventory  as state, with the installed versions of all packages
#   list       also the updates, and the installed versions of the packages that follow
#   proof      as list, with the installed versions of all packages. The names that follow may be those of source packages
#   security   as list, and what apt would install for the security updates, and for the NAME=VERSION that follow
#   all, named as list, and what apt would install for all updates, or for those of the packages that follow
#   like       as list, and what apt would install of the versions that follow (see like.sh)
# Options may follow. With --tested=LIST, a plan has only those NAME=VERSION, and with --suspect=LIST none of those.
# With --unpin, it may have versions that alsbot has pinned out. With --narrow, "like" plans as many versions as it can.
# With --fresh, it refreshes the lists even if they are only minutes old.
. apt/parts/shell.sh
. apt/parts/apt.sh
. apt/parts/refresh.sh
. apt/parts/pins.sh
. apt/parts/processes.sh
. apt/parts/oldcode.sh
. apt/parts/reboot.sh
. apt/parts/describe.sh
. apt/parts/updates.sh
. apt/parts/like.sh
. apt/parts/narrow.sh

mode=$1 exclude=$2 tested='' suspect='' narrow='' unpin='' fresh=600
shift 2
for version in $undone; do say pinned "$version"; done
hide_pins
while :; do
  case $1 in
    --never-restart=*) never=${1#*=} ;;
    --tested=*) tested=" ${1#*=}" ;;
    --suspect=*) suspect=${1#*=} ;;
    --unpin) unpin=yes ;;
    --fresh) fresh=0 ;;
    --narrow) narrow=yes ;;
    *) break ;;
  esac
  shift
done
named=$* tried=''

# apt leaves the node's own architecture out of a package's name, and so does $named.
if [ "$mode" != like ]; then
  named=''
  for name; do
    name=${name%:"$native"}
    named="$named ${name%:all}"
  done
fi

describe_node
[ -z "$unpin" ] || undone=''
say described
among "$mode" 'state inventory' || read_updates "$@"
case $mode in
  security | all | named) plan ;;
  like) if [ -n "$narrow" ]; then plan_narrow; else plan_like; fi ;;
esac
say end
