# Prints "spot=PATH STATE MOUNT DISK LINKED MADE" for each argument spot=PATH, and for Docker's volumes, which the input names.
# DISK is the top of the filesystem, from which a folder can be renamed to the path. LINKED says whether a folder above is a link.
# MADE is when a volume was created, or 0 if a restore has filled it.
my (%spots, %disks);
for (@ARGV, <STDIN>) {
  $spots{decoded($1)} = 1 if /^(?:spot|volume)=(\S+)/ or /^mount=(\S+) \S+ volume /;
  $spots{decoded($1) . "/volumes"} = 1 if /^dockerroot=(\S+)/;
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
}
