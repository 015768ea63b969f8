#: name alsbot-source
# Removes the temporary directories of all runs on this host.
. backup/parts/common.sh

sweep
