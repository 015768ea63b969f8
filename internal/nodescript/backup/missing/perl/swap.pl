# These functions set the present data of a place aside before other data takes its place. A directory for that has:
#   tree/PATH         the data
#   begun/PATH.mark   while some data of the place may be here
#   moved/PATH.mark   while all of it is here, so that the live place has none of it
# So an undo knows what to do wherever a restore, or an earlier undo, was killed. Nothing here deletes a file.
my @kept_patterns;

sub is_kept {
  my $path = shift;
  $filesystem{$path} or $path =~ m{/\.alsbot(-[^/]*)?\z} or grep { $path =~ $_ } @kept_patterns;
}

# stays returns whether a path has something that stays in place, and notes the folders that stay only for their contents.
my %is_divided;
sub stays {
  my $path = shift;
  return 1 if is_kept($path);
  lstat $path and -d _ or return 0;
  $is_divided{$path} = 1 if grep { stays("$path/$_") } names_in($path);
  $is_divided{$path};
}

sub move_contents {
  my ($folder, $to) = @_;
  make_folder($to);
  copy_attributes($folder, $to);
  for my $name (names_in($folder)) {
    my $path = "$folder/$name";
    next if is_kept($path);
    $is_divided{$path} ? move_contents($path, "$to/$name") : must(rename($path, "$to/$name") || $!{ENOENT}, $path);
  }
}

sub mark { make_folder($_[0]); system("sync", "-f", "--", $_[0]) }

sub set_aside {
  my ($place, $aside) = @_;
  my $to = "$aside/tree$place";
  mkdir $aside, 0700;
  make_folder($to =~ s{/[^/]*\z}{}r);
  mark("$aside/begun$place.mark");

  if (lstat $place and -d _) {
    stays("$place/$_") for names_in($place);
    must(mkdir("$place/$marker") || $!{EEXIST}, $place);
    move_contents($place, $to);
  } elsif (lstat $place) {
    must(rename($place, $to), $place);
  }
  mark("$aside/moved$place.mark");
}

# swap puts unpacked data into a place, and returns what was in the way.
sub swap {
  my ($from, $place, $aside) = @_;
  set_aside($place, $aside);
  # A folder gives way to a file, as Docker makes one for a file that is missing.
  rmdir "$place/$marker" unless lstat $from and -d _;
  grep { !is_kept($_) } merge($from, $place);
}

# swap_back puts back what an earlier run has set aside, and returns what was in the way.
sub swap_back {
  my ($earlier, $place, $aside) = @_;
  my $from = "$earlier/tree$place";
  if (lstat "$earlier/moved$place.mark") {
    set_aside($place, $aside);
    must(rmdir("$earlier/moved$place.mark"), $earlier);
  }

  rmdir "$place/$marker" unless lstat $from and -d _;
  my @in_the_way = lstat $from ? merge($from, $place) : ();
  @in_the_way or must(rmdir("$earlier/begun$place.mark"), $earlier);
  @in_the_way;
}
