#: name alsbot-source
# Runs one step of the restore of files and directories. The first and the last part describe the arguments.
. backup/parts/common.sh
. backup/paths/parts/server.sh
. backup/paths/parts/load.sh
. backup/parts/restore.sh
