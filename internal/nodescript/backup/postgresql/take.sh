#: name alsbot-source
# Backs up a database of PostgreSQL, or its roles. The first and the last part describe the arguments.
. backup/parts/common.sh
. backup/parts/container.sh
. backup/parts/container_work.sh
. backup/postgresql/parts/server.sh
. backup/postgresql/parts/dump.sh
enter_container ''
remember_socket
. backup/parts/take.sh
