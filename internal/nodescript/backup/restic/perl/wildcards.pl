# Turns the patterns of tar on its input into lines for restic's --exclude-file. restic compares each file with each of its lines, so a
# line for each excluded file would cost the square of their number.
#
# The lines never match more than their pattern. The file in the argument gets patterns of tar that match exactly what the lines match.
# Where such a pattern differs from the original, or is left out, the caller has to list the remaining files.
my $file = shift;
open my $translated, ">", $file or die "$file: $!\n";

# Each star within a pattern triples its lines.
my $most_stars = 3;
my $class = qr/\[[!^]?(?:[0-9A-Za-z]-[0-9A-Za-z]|[\w.])+\]/;
my $token = qr{\*+|\?|$class|\\[^/]|[^[\\]};

# narrowed returns a class with the usual characters that a question mark or a class matches.
# For tar those match one byte, even a slash, and for restic a whole character of a name.
sub narrowed {
  my $wildcard = shift =~ s/^\?/./r =~ s/^\[!/[^/r;
  my $matches = eval { qr/$wildcard/ } or return "";
  my $characters = join "", grep /$matches/, 0 .. 9, "A" .. "Z", "a" .. "z", "_", ".";
  $characters eq "" ? "" : "[$characters]";
}

# spellings returns the ways in which restic has to write a token. For tar a star also matches slashes. restic has ** for that, but
# overlooks a match in which two of those stand for nothing.
sub spellings {
  my ($token, $is_inner) = @_;
  return $is_inner ? ("*", "*/*", "*/**/*") : "*" if $token =~ /^\*/;
  return $token if $token =~ /^\[/;
  return substr($token, -1) =~ s/[][*?\\]/\\$&/r =~ s/\$/\$\$/r;
}

while (my $pattern = <STDIN>) {
  chomp $pattern;
  my @tokens = $pattern =~ /\G($token)/g;
  next if join("", @tokens) ne $pattern;
  @tokens = map { /^[?[]/ ? narrowed($_) : $_ } @tokens;
  next if grep $_ eq "", @tokens;
  my $exact = join "", @tokens;

  # Any path has a slash before each name.
  splice @tokens, 0, 2 if @tokens > 2 and $tokens[0] =~ /^\*/ and $tokens[1] eq "/" and $tokens[2] ne "/";
  next if $most_stars < grep /^\*/, @tokens[1 .. $#tokens - 1];

  my @lines = ("");
  for my $n (0 .. $#tokens) {
    my @spellings = spellings($tokens[$n], 0 < $n && $n < $#tokens);
    @lines = map { my $line = $_; map "$line$_", @spellings } @lines;
  }
  # restic would clean such a path, and then match files that tar keeps.
  next if $lines[0] =~ m{(^|/)\.{0,2}\z|(^|/)\.\.?/|//};

  # restic drops the blanks around a line, and gives a meaning to # and ! at its beginning.
  print s/^[#!\s]/\\$&/r, "/\n" for @lines;
  print $translated "$exact\n";
}
close $translated or die "$file: $!\n";
