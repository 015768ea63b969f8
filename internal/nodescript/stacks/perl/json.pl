# The functions that read and write JSON. Debian's perl-base has no module for that.
# A number or a boolean is a reference to its text, so that it differs from a string.
my $json_string = qr/"[^"\\]*+(?:\\.[^"\\]*+)*+"/;
my %json_escapes = (b => "\b", f => "\f", n => "\n", r => "\r", t => "\t");

# from_json returns the first object or list in a text. Any other text counts as an empty object.
sub from_json { $_[0] =~ /\A\s*[[{]/ ? next_value([$_[0] =~ /($json_string|[][{}]|[\w.+-]+)/g]) : {} }

# next_value takes one value from the beginning of a list of tokens.
sub next_value {
  my ($tokens) = @_;
  my $token = shift @$tokens;
  return substr($token, 1, -1) =~ s/\\u(\w{4})|\\(.)/defined $1 ? utf8_of(hex $1) : $json_escapes{$2} \/\/ $2/ger if $token =~ /^"/;
  return $token eq "null" ? undef : \$token unless $token =~ /^[[{]/;

  my @items;
  push @items, next_value($tokens) while @$tokens and $tokens->[0] !~ /^[]}]/;
  shift @$tokens;
  $token eq "[" ? \@items : +{@items};
}
sub utf8_of { utf8::encode(my $bytes = chr $_[0]); $bytes }

# to_json sorts the keys, so equal values have equal texts.
sub to_json {
  my ($value) = @_;
  return "{" . join(",", map { to_json($_) . ": " . to_json($value->{$_}) } sort keys %$value) . "}" if ref $value eq "HASH";
  return "[" . join(",", map to_json($_), @$value) . "]" if ref $value eq "ARRAY";
  return $$value if ref $value;
  defined $value ? '"' . $value =~ s/(["\\\0-\37\177])/sprintf "\\u%04x", ord $1/ger . '"' : "null";
}

# compacted returns a text of JSON without the space between its tokens.
sub compacted { $_[0] =~ s/($json_string)|\s+/$1/gr }
