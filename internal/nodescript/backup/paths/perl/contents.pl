# Reads "DEPTH TYPE SIZE PATH" for all that tar will read, in the order of find. The arguments are the paths of all sources, the
# lines place=PATH and divide=PATH, and the kind of the source.
#
# It prints "place=PATH TYPE FILES BYTES MOUNT INODE" for each place, without the places below it. A place is a listed path, a marked one,
# a mount point, or a child of a divided path. It notes the links that lead out of all sources, apart from those into the system's
# own directories. It prints "sqlite=UID GID PATH" for each SQLite database. Such a file has whole pages, so few files are opened.
use Cwd;
use Fcntl;
my $covered = join "|", map { quotemeta } split /\n/, shift;
my %is_marked = map { $_ => 1 } split /\n/, shift;
my $kind = shift;
my $known = qr{^($covered|/usr(?!/local/)|/(lib|lib32|lib64|bin|sbin|boot|snap|run|proc|sys|dev|var/lib/sgml-base))(/|$)};
my $most_children = 400;

# A root whose children are too many for a record, or have names that a record can't hold, stays one place.
sub can_divide {
  opendir my $entries, shift or return;
  for (1 .. $most_children + 3) {
    my $name = readdir($entries) // return 1;
    return if $name =~ /[\x00-\x1f\x7f]/ or !utf8::decode($name);
  }
  return;
}

my (@places, @open, $divides);
$/ = "\0";
while (<STDIN>) {
  chomp;
  my ($depth, $type, $size, $path) = split / /, $_, 4;
  pop @open while @open and $open[-1]{depth} >= $depth;
  $divides = $is_marked{"divide=$path"} && can_divide($path) if $depth == 0;
  if ($depth == 0 or $type =~ /[dfl]/ and ($depth == 1 && $divides or $is_marked{"place=$path"} or $filesystem{$path})) {
    push @open, {path => $path, depth => $depth, type => $depth == 0 && $divides ? "divided" : $type, files => 0, bytes => 0};
    push @places, $open[-1];
  }
  next if $type ne "f" and $type ne "l";
  unless (is_welcome($path, $size)) { $open[-1]{files}++; $open[-1]{bytes} += $size }
  next unless $type eq "l" or $size and $size % 512 == 0;
  (my $shown = $path) =~ tr/\x00-\x1f/?/;
  if ($type eq "l") {
    my $target = readlink($path) =~ m{^/|\.\.} && Cwd::abs_path($path);
    # In a stack, an absolute link leads to a path inside its container.
    next if $kind eq "compose" and readlink($path) =~ m{^/} and $open[-1]{depth} + ($open[-1]{path} =~ m{/_data\z}) > 0;
    print STDERR "note=link $shown -> ", $target =~ tr/\x00-\x1f/?/r, "\n" if $target and $target !~ $known and -e $target;
  } elsif (sysopen my $file, $path, O_RDONLY | O_NONBLOCK | O_NOFOLLOW) {
    next unless sysread($file, my $head, 16) == 16;
    next unless $head eq "SQLite format 3\0";
    # The lists for tar have one name in a line, and drop the blanks at its end.
    if ($path ne $shown or $path =~ /\s$/) { print STDERR "note=torn $shown\n" if -s "$path-wal" or -s "$path-journal" }
    else { print "sqlite=", join(" ", (stat $file)[4, 5], $path), "\n" }
  }
}

$/ = "\n";
for my $place (@places) {
  my $inode = "";
  # A filesystem gives the number of a removed directory to the next new one, so the time of birth belongs to it.
  if ($kind eq "compose" and open my $stat, "-|", "stat", "-c", "%i-%W", "--", $place->{path}) { chomp($inode = <$stat> // "") }
  print join(" ", "place=" . encoded($place->{path}), @$place{qw(type files bytes)}, encoded(mount_of($place->{path})), $inode), "\n";
}
