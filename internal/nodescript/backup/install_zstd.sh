#: name alsbot-install-zstd
# Installs zstd, which makes the host's backups faster.
. backup/parts/common.sh
. backup/parts/install.sh

install_package zstd zstd
