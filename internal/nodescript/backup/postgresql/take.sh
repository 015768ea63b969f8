#: name alsbot-source
# Backs up a database of PostgreSQL, or its roles. The first and the last part describe the arguments.
. backup/parts/common.sh
. backup/postgresql/parts/server.sh
. backup/postgresql/parts/dump.sh
. backup/parts/take.sh
