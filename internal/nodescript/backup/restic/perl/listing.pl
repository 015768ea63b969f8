# Turns the output of `restic ls -l` into that of `tar -tv`, which locate.pl reads. The rest of a name with a line break is passed over.
sub quoted { '"' . $_[0] =~ s/["\\]/\\$&/gr . '"' }
while (<STDIN>) {
  print "failed\n" if $_ eq "failed\n";
  my ($mode, $size, $name) = m{^(\S{10,}) +\d+ +\d+ +(\d+) \S+ \S+ /(.*)} or next;
  my $type = $mode =~ /^d/ ? "d" : $mode =~ /^L/ ? "l" : "-";
  print "$type- 0/0 $size ", join(" -> ", map quoted($_), $type eq "l" ? split(/ -> /, $name, 2) : $name), "\n";
}
