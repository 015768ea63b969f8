#: name alsbot-source
# Rehearses the restore of a database of MariaDB or MySQL, or its users. The first and the last part describe the arguments.
. backup/parts/common.sh
. backup/parts/container.sh
. backup/parts/container_work.sh
. backup/mariadb/parts/server.sh
. backup/mariadb/parts/load.sh
enter_container ''
. backup/parts/rehearse.sh
