# Reads the marks of measure.sh, and then "DEPTH TYPE SIZE UID PATH" for all that tar will read, in the order of find. A NUL follows the
# marks, and each of those entries. The argument is the kind of the source.
#
# It prints "place=PATH TYPE FILES BYTES MOUNT INODE" for each place, without the places below it. A place is a listed path, a marked one,
# a mount point, or a child of a divided path. "others=PATH COUNT" counts the children of such a path that are no places, and
# "parent=PATH UID:GID MODE USER:GROUP" describes each folder above a place. "unmounted=PATH" answers a line mount=PATH.
# "user=UID NAME" names each owner of a file. "filled=PATH" names each listed path that has more than directories.
# "server=KIND PID DIRECTORY" names each running database server that has files here. That goes by the files of the data, because a pattern
# such as *.pid may exclude the lock file.
#
# It notes the links that lead out of all sources, apart from those into the system's own directories, and the places that a restore
# has left unfinished. It prints "sqlite=UID GID PATH" for each SQLite database. Such a file has whole pages, so few files are opened.
use Cwd;
use Fcntl;
my $kind = shift;
$/ = "\0";
chomp(my $marks = <STDIN>);
my %is_marked = map { $_ => 1 } split /\n/, $marks;

# marked_targets returns what the paths in the marks with some keys lead to.
sub marked_targets { my $keys = shift; grep { defined and -e } map { Cwd::abs_path($_) } $marks =~ /^(?:$keys)=(.*)/mg }

my %is_divided = map { $_ => 1 } marked_targets("divide");
my $system = qr{/usr(?!/local/)|/(lib|lib32|lib64|bin|sbin|boot|snap|run|proc|sys|dev|tmp|var/(log|cache|tmp|lib/sgml-base))};

# is_known reports whether a link to a path loses nothing. Most archives have no link, and never look at the paths of the other sources.
my $known;
sub is_known {
  $known //= do { my $any = join "|", $system, map quotemeta, marked_targets("saved|dumped"); qr{^($any)(/|$)} };
  $_[0] =~ $known;
}

# A root whose children are too many for a record stays one place.
sub can_divide {
  my $most_children = 1000;
  opendir my $entries, shift or return;
  defined readdir $entries or return 1 for 1 .. $most_children + 3;
  return;
}

my (@places, @open, $is_root, $divides, %is_owner, %is_filled, %has_database);
while (<STDIN>) {
  chomp;
  my ($depth, $type, $size, $owner, $path) = split / /, $_, 5;
  $is_owner{$owner} = 1;
  pop @open while @open and $open[-1]{depth} >= $depth;
  if ($depth == 0) {
    $is_root = $is_divided{$path};
    $divides = $is_root && can_divide($path);
  }

  my $is_child = $depth == 1 && $is_root;
  my $is_place = $is_child && $divides || $is_marked{"place=$path"} || $filesystem{$path};
  if ($path =~ m{/\.alsbot-unfinished\z}) {
    print STDERR "note=unfinished $open[-1]{path}\n";
  } elsif ($depth == 0 or $type =~ /[dfl]/ and $is_place and is_listable($path)) {
    push @open, {path => $path, depth => $depth, type => $depth == 0 && $divides ? "divided" : $type, files => 0, bytes => 0};
    push @places, $open[-1];
  } elsif ($is_child and $type =~ /[dfl]/) {
    $open[0]{others}++;
  }

  $is_filled{$open[0]{path}} = 1 if $type ne "d";
  $has_database{$path =~ s{/[^/]*\z}{}r} = 1 if $path =~ m{(?:/PG_VERSION|/ibdata1|\.ibd|\.M[AY]D|\.wt)\z};

  next if $type ne "f" and $type ne "l";
  unless (is_welcome($path, $size)) { $open[-1]{files}++; $open[-1]{bytes} += $size }
  next unless $type eq "l" or $size and $size % 512 == 0;
  (my $shown = $path) =~ tr/\x00-\x1f/?/;
  if ($type eq "l") {
    # These links lead to programs.
    next if $path =~ m{^/etc/alternatives/};
    my $target = readlink($path) =~ m{^/|\.\.} && Cwd::abs_path($path);
    # In a stack, an absolute link leads to a path inside its container.
    next if $kind eq "compose" and readlink($path) =~ m{^/} and $open[-1]{depth} + ($open[-1]{path} =~ m{/_data\z}) > 0;
    print STDERR "note=link $shown -> ", $target =~ tr/\x00-\x1f/?/r, "\n" if $target and !is_known($target) and -e $target;
  } elsif (sysopen my $file, $path, O_RDONLY | O_NONBLOCK | O_NOFOLLOW) {
    next unless sysread($file, my $head, 16) == 16;
    next unless $head eq "SQLite format 3\0";
    # The lists for tar have one name in a line, and drop the blanks at its end.
    if ($path ne $shown or $path =~ /\s$/) { print STDERR "note=torn $shown\n" if -s "$path-wal" or -s "$path-journal" }
    else { print "sqlite=", join(" ", (stat $file)[4, 5], $path), "\n" }
  }
}

$/ = "\n";
my @identities = identities_of(map $_->{path}, @places);
my %is_parent;
for my $place (@places) {
  my $path = $place->{path};
  print join(" ", "place=" . encoded($path), @$place{qw(type files bytes)}, encoded(mount_of($path)), shift @identities), "\n";
  print "others=", encoded($path), " $place->{others}\n" if $place->{others};
  $is_parent{$path} = 1 while $path =~ s{/[^/]*\z}{} and $path ne "";
}

for my $path (sort keys %is_parent) {
  my ($mode, $uid, $gid) = (lstat $path)[2, 4, 5] or next;
  my $names = join ":", map encoded($_), scalar getpwuid $uid, scalar getgrgid $gid;
  printf "parent=%s %d:%d %o %s\n", encoded($path), $uid, $gid, $mode & 07777, $names;
}

for my $uid (sort { $a <=> $b } keys %is_owner) {
  my $name = getpwuid $uid;
  print "user=$uid ", encoded($name), "\n" if defined $name;
}

print "unmounted=", encoded($_), "\n" for grep { !$filesystem{$_} } map /^mount=(.*)/, keys %is_marked;
print "filled=$_\n" for keys %is_filled;
print "server=$_\n" for servers_of(sort keys %has_database);
