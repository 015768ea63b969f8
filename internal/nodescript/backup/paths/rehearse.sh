#: name alsbot-source
# Rehearses the restore of files and directories. The first and the last part describe the arguments.
. backup/parts/common.sh
. backup/paths/parts/server.sh
. backup/paths/parts/load.sh
. backup/parts/rehearse.sh
