# Moves unpacked places to their live paths, and prints "put=PATH done|taken" for each. It replaces only a page of welcome.
# The arguments are the unpacked tree, and then spot=PATH for each known place, and put=FROM:TO for each one to move.
my ($tree, @words) = @ARGV;
my %spots = map { /^spot=(.*)/ ? (decoded($1) => 1) : () } @words;
sub must { $_[0] or die "$_[1]: $!\n" }

# merge renames what it can. A folder that exists stays the same one, because it may be mounted somewhere.
# Such a folder has the marker until all is in it, so that half a folder never counts as present.
sub merge {
  my ($from, $to) = @_;
  lstat $from;
  my $is_folder = -d _;
  if (lstat $to and !($is_folder and -d _)) {
    (-d _ ? rmdir $to : is_welcome($to, -s _) && unlink $to) or return;
  }
  return must(rename($from, $to), $to) unless lstat $to;
  my @times = (lstat $from)[8, 9];
  must(mkdir("$to/$marker") || $!{EEXIST}, $to);
  must(opendir(my $entries, $from), $from);
  merge("$from/$_", "$to/$_") for grep { $_ ne "." and $_ ne ".." and $_ ne $marker } readdir $entries;
  # What is left had a live counterpart. cp then copies only the folder's owner, mode and ACL.
  must(opendir($entries, $from), $from);
  my @left = map "$from/$_", grep { $_ ne "." and $_ ne ".." } readdir $entries;
  (!@left or system("rm", "-rf", "--one-file-system", "--", @left) == 0) and system("cp", "-aT", "--", $from, $to) == 0
    or die "$to: its owner couldn't be set\n";
  must(rmdir("$to/$marker"), $to);
  utime @times, $to;
}

umask 022;
for (@words) {
  my ($from, $to) = map decoded($_), /^put=([^:]*):(.*)/ or next;
  my $parent = $to =~ s{/[^/]*\z}{}r || "/";
  lstat "$tree$from" or die "the archive lacks $from\n";
  my $is_free = (resolve($parent))[0] eq $parent && state_of($to, \%spots) =~ /^(absent|empty|unfinished)/;
  if ($is_free) {
    system("mkdir", "-p", "--", $parent) == 0 or die "$parent couldn't be created\n";
    merge("$tree$from", $to);
    mkdir "$parent/alsbot-replaced" if $to =~ m{/volumes/[0-9a-f]{64}/_data\z};
  }
  print "put=", encoded($to), $is_free ? " done\n" : " taken\n";
}
