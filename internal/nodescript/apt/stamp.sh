#: name apt-stamp
# Prints a text that changes with each reboot, and with each change of the packages.
# Each change by dpkg gives its file status, or its directory updates, a new time.
read -r boot </proc/sys/kernel/random/boot_id && exec find /var/lib/dpkg/ -maxdepth 1 -printf "$boot %T@ %f\n"
