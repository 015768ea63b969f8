#: name alsbot-boot-id
# Prints the ID of the present boot.
read -r id </proc/sys/kernel/random/boot_id
echo "boot=$id"
