#: name alsbot-source
# Backs up files and directories. The first and the last part describe the arguments.
. backup/parts/common.sh
. backup/paths/parts/server.sh
. backup/paths/parts/measure.sh
. backup/paths/parts/copies.sh
. backup/paths/parts/dump.sh
. backup/paths/parts/live.sh
. backup/parts/take.sh
