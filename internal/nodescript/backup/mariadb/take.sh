#: name alsbot-source
# Backs up a database of MariaDB or MySQL, or its users. The first and the last part describe the arguments.
. backup/parts/common.sh
. backup/parts/container.sh
. backup/parts/container_work.sh
. backup/mariadb/parts/server.sh
. backup/mariadb/parts/dump.sh
. backup/mariadb/parts/apart.sh
enter_container ''
. backup/parts/take.sh
