#: name alsbot-install-zstd
# Installs zstd, which makes the host's backups faster and smaller.
. backup/parts/common.sh
. backup/parts/install.sh

install_package zstd zstd
