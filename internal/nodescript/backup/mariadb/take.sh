#: name alsbot-source
# Backs up a database of MariaDB or MySQL, or its users. The first and the last part describe the arguments.
. backup/parts/common.sh
. backup/mariadb/parts/server.sh
. backup/mariadb/parts/dump.sh
. backup/parts/take.sh
