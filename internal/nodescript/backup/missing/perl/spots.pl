# Prints "spot=PATH STATE MOUNT DISK LINKED MADE" for each argument spot=PATH, and for Docker's volumes, which the input names.
# DISK is the top of the filesystem, from which a folder can be renamed to the path. LINKED says whether a folder above is a link.
# MADE is when a volume was created, or 0 if a restore has filled it.
# An argument children=PATH stands for spot=CHILD for each child of a root, of which there may be many.
#
# "size=PATH FILES BYTES INODE-BIRTH" follows for a place with files, unless it is the very folder that a backup has. An argument
# known=INODE-BIRTH shows that. For a root's child, it is enough to be older than the time in the argument since=SECONDS.
# "others=PATH COUNT" answers an argument others=PATH, and counts the children that are no places.
# With an argument aside=NAME, "begun=PATH" says that the directory of that name on the place's disk has old data of the place.
my (%spots, %disks, @filled);
my %is_asked = map { $_ => 1 } @ARGV;
my ($aside) = map /^aside=(.*)/, @ARGV;
my ($since) = map /^since=(.*)/, @ARGV;
for (@ARGV, <STDIN>) {
  $spots{decoded($1)} = 1 if /^(?:spot|volume)=(\S+)/ or /^mount=(\S+) \S+ volume /;
  $spots{decoded($1) . "/volumes"} = 1 if /^dockerroot=(\S+)/;
}

my %is_child;
for my $root (map { /^children=(.*)/ ? decoded($1) : () } @ARGV) {
  !(resolve($root))[1] and opendir my $entries, $root or next;
  $is_child{$_} = $spots{$_} = 1 for grep { !$spots{$_} and is_listable($_) } map "$root/$_", grep !/^(\.\.?\z|\.alsbot-)/, readdir $entries;
}

sub parent_of { $_[0] =~ s{/[^/]*\z}{}r || "/" }
for my $path (grep m{^/.}, sort keys %spots) {
  my $state = state_of($path, \%spots);
  my ($disk, $parent) = ($path, parent_of($path));
  my ($is_linked, $made) = (0, 0);
  if ($state ne "share") {
    $is_linked = (resolve($parent))[0] ne $parent ? 1 : 0;
    $disk = parent_of($disk) until lstat $disk and -d _;
    $disk = parent_of($disk) until $disk eq "/" or $filesystem{$disk} or (stat $disk)[0] != (stat parent_of($disk))[0];
    $made = (stat $parent)[9] // 0 if $path =~ m{/_data\z} and !lstat "$parent/alsbot-replaced";
    print "disk=$disk\n" unless $disks{$disk}++ or $disk =~ /\n/;
  }
  print join(" ", "spot=" . encoded($path), $state, encoded(mount_of($path)), encoded($disk), $is_linked, $made), "\n";
  print "begun=", encoded($path), "\n" if $aside and lstat "$disk/$aside/begun$path.mark";
  push @filled, $path if $state eq "files";
}

sub children_of {
  my $folder = shift;
  opendir my $entries, $folder or return;
  grep { !$spots{$_} } map "$folder/$_", grep !/^(\.\.?\z|\.alsbot-)/, readdir $entries;
}

# size_of counts as a backup does: the files and links of a place, without the places and disks below it.
sub size_of {
  my @waiting = shift;
  my ($files, $bytes) = (0, 0);
  while (defined(my $path = pop @waiting)) {
    lstat $path or next;
    if (-d _) {
      push @waiting, grep { !$filesystem{$_} } children_of($path);
    } elsif (-f _ or -l _) {
      $files++;
      $bytes += -s _;
    }
  }
  "$files $bytes";
}

my @identities = identities_of(@filled);
for my $path (@filled) {
  my $identity = shift @identities;
  my $birth = $identity =~ s/.*-//r;
  next if $is_asked{"known=$identity"} or $is_child{$path} and $birth and $birth < $since;
  print "size=", encoded($path), " ", size_of($path), " $identity\n";
}
print "others=", encoded($_), " ", scalar(my @children = children_of($_)), "\n" for map { /^others=(.*)/ ? decoded($1) : () } @ARGV;
