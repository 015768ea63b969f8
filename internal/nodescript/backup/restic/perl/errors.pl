# Reads the errors of `restic backup --json`, and prints a note for each file that the snapshot lacks. Other lines go to stderr.
# The argument is the time at which restic has started.
use File::Glob qw(bsd_glob GLOB_QUOTE);
my $started = shift;
$ENV{LC_ALL} = "C";
my $absent = qr/no such file or directory|not a directory/i;

# decoded returns the bytes of a string of JSON. restic writes U+FFFD for each byte that isn't UTF-8, and that becomes a NUL here.
sub decoded {
  my %controls = (b => "\b", f => "\f", n => "\n", r => "\r", t => "\t", ufffd => "\0");
  $_[0] =~ s{\\(u[0-9a-f]{4}|.)}{
    my $character = $controls{$1} // (length $1 > 1 ? chr hex substr $1, 1 : $1);
    utf8::encode($character);
    $character
  }ger;
}

# paths_named returns the paths that a decoded name may stand for.
sub paths_named {
  my $name = shift;
  return $name unless $name =~ /\0/;
  return bsd_glob($name =~ s/[][*?\\]/\\$&/gr =~ tr/\0/?/r, GLOB_QUOTE);
}

# has_vanished is true if a path is gone, or if a new file has taken its name since the start.
sub has_vanished {
  my $path = shift;
  return $! =~ $absent unless lstat $path;
  open my $stat, "-|", "sh", "-c", 'stat -c %W -- "$0" 2>&1', $path or return;
  my $answer = join "", <$stat>;
  return $answer =~ /\A\d+$/ ? $answer >= $started : $answer =~ /: $absent$/;
}

while (my $line = <STDIN>) {
  my ($error, $during, $item) = $line =~ /"message_type":"error","error":(.*),"during":"(\w+)","item":"(.*)"}$/;
  if (!defined $item) {
    print STDERR $line;
    next;
  }
  # The scan only estimates the size.
  next if $during eq "scan";

  # Before 0.17.1, most errors are an empty object, so only the file itself can tell.
  my $name = decoded($item);
  my $is_harmless = $error =~ /"Err":2}|: $absent"}$/ || !grep { !has_vanished($_) } paths_named($name);
  print "note=", $is_harmless ? "changed " : "unread ", $name =~ tr/\x00-\x1f/?/r, "\n";
}
