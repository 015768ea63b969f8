# Moves unpacked places to their live paths, and prints "put=PATH done|taken|untouched" for each. The first argument is the unpacked tree.
# The others are these words:
#   put=FROM:TO                     a place to move
#   spot=PATH                       a known place, whose files don't count for the place around it
#   fill=PATH                       a place that has files, and gets only the children that it lacks
#   parent=PATH,OWNER,MODE,NAMES    a folder above the places
#   link=LINK:PATH                  a link that has led to a place
#   user=NAME:NUMBER                an owner of files, as the backup's host had it
#   owners=numbers                  says that the tree has its owners by number. tar goes by name, if the host has that name.
#   aside=DIRECTORY                 where the present data goes. Without this word, a place with files is taken, and stays as it is.
#   keep=EXPRESSION                 the paths that stay in place all the same
#   undo=DIRECTORY                  where an earlier run has set aside the data that comes back, in the place of the tree
my ($tree, @words) = @ARGV;
sub values_of { my $key = shift; map { /^$key=(.*)/ } @words }

my %spots = map { decoded($_) => 1 } values_of("spot");
my %is_filled = map { decoded($_) => 1 } values_of("fill");
my %parents = map { my ($path, @facts) = map decoded($_), split /,/; $path => \@facts } values_of("parent");
my ($aside) = map decoded($_), values_of("aside");
my ($earlier) = map decoded($_), values_of("undo");
@kept_patterns = map { my $expression = decoded($_); qr/$expression/s } values_of("keep");

sub is_free { state_of($_[0], \%spots) =~ /^(absent|empty|unfinished)/ }

sub put {
  my ($from, $to) = @_;
  my $parent = $to =~ s{/[^/]*\z}{}r || "/";
  return "untouched" if $earlier and !lstat "$earlier/begun$to.mark";
  return "taken" if (resolve($parent))[0] ne $parent or !$aside && !$is_filled{$to} && !is_free($to);
  make_parents($to, \%parents);

  my @in_the_way;
  if ($earlier) {
    @in_the_way = swap_back($earlier, $to, $aside);
  } elsif ($aside) {
    @in_the_way = swap($from, $to, $aside);
  } elsif ($is_filled{$to}) {
    is_free("$to/$_") and merge("$from/$_", "$to/$_") for names_in($from);
  } else {
    merge($from, $to);
  }

  mkdir "$parent/alsbot-replaced" if $to =~ m{/volumes/[0-9a-f]{64}/_data\z};
  @in_the_way ? "taken" : "done";
}

sub has_file_of {
  open my $found, "-|", "find", $tree, "-uid", shift, "-print", "-quit" or die "find: $!\n";
  defined <$found>;
}

sub note_owners {
  for (values_of("user")) {
    my ($name, $number) = map decoded($_), split /:/;
    my $present = getpwnam $name;
    my $is_right = defined $present && ($present == $number || !values_of("owners"));
    next if $is_right or !has_file_of($number);
    print defined $present ? "note=renumbered $name (was $number, is $present)\n" : "note=no-user $name\n";
  }
}

$| = 1;
note_owners() unless $earlier;
my @places = map [map decoded($_), split /:/], values_of("put");
$earlier or lstat "$tree$_->[0]" or die "the archive lacks $_->[0]\n" for @places;
for my $place (@places) {
  my ($from, $to) = @$place;
  my $result = put("$tree$from", $to);
  print "put=", encoded($to), " $result\n";
}

exit if $earlier;
for (values_of("link")) {
  my ($link, $place) = map decoded($_), split /:/;
  symlink $place, $link unless lstat $link;
  print "note=unlinked $link -> $place\n" if (resolve($link))[0] ne $place;
}
