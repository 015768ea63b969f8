# Prints a boot script with a block that turns quotas on. The variable m is the mount point, and o has the options for quotas.
function block() {
  print "# quotas for " m
  print "if [ -f \"" m "/aquota.user\" ]; then"
  print "  quota_device=$(findmnt -n -o SOURCE " m " | tail -n 1)" # its name can change at a reboot
  print "  quota_options=$(findmnt -n -o OPTIONS " m " | tail -n 1)"
  print "  mount -o \"remount,$quota_options," o "\" \"$quota_device\" " m
  print "  quotaon -v " m
  print "fi"
}
!done && !/^(#|[ \t]*$)/ { block(); done = 1 } # first of all: an init script may exit anywhere
{ print }
END { if (!done) block() }
