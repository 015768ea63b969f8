# Ends a look at a host without systemd, before sudo is asked.
[ -d /run/systemd/system ] || { echo host:no-systemd; echo host:end; exit; }
