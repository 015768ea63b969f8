#: name alsbot-source
# Rehearses the restore of a database of PostgreSQL, or its roles. The first and the last part describe the arguments.
. backup/parts/common.sh
. backup/postgresql/parts/server.sh
. backup/postgresql/parts/load.sh
. backup/parts/rehearse.sh
