#: name alsbot-source
# Ends the sessions and throw-away containers that runs have left of their work on MariaDB or MySQL in a container.
. backup/parts/common.sh
. backup/parts/container.sh
. backup/parts/container_work.sh
. backup/mariadb/parts/server.sh
release </dev/null
