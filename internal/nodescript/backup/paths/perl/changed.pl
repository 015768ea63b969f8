# Passes on those paths of its input that are regular files. Both have a NUL after each path.
# The first argument has a line for each path to leave out, with all that is below it. Files that were created after the time in the
# second argument are left out too, because they can only have grown. So are logs, which are of use in any state: journald always
# writes in place, and logrotate cuts a file at any time.
my @skipped = split /\n/, shift;
my $since = shift;
$/ = "\0";

sub birth_of {
  open my $stat, "-|", "stat", "-c", "%W", "--", shift or return 0;
  return 0 + <$stat>;
}

while (my $path = <STDIN>) {
  chomp $path;
  next unless lstat $path and -f _;
  next if $path =~ m{\A/var/log/|\.journal\z};
  next if grep { index("$path/", "$_/") == 0 } @skipped;
  next if $since and birth_of($path) > $since;
  print "$path\0";
}
