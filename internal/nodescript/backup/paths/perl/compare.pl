# Compares its input, which is what a backup has of a file, with the live file. The argument, or else tar, names that file.
# It prints one of these words, and the path:
#   same    The file is unchanged, or has only got further lines, as a log does.
#   longer  The file begins with the input, which ends within a line. Somebody may have been writing it anew.
#   other   The file has been rewritten.
#   gone    The file has vanished.
use Fcntl;
my $path = shift // "/$ENV{TAR_FILENAME}";
my ($state, $last) = ("same", "");
my $live;
sysopen $live, $path, O_RDONLY | O_NONBLOCK | O_NOFOLLOW or $state = "gone";

# tar expects that all of the input is read.
while (my $size = read STDIN, my $saved, 1 << 20) {
  next if $state ne "same";
  read $live, my $now, $size;
  $state = "other" if $now ne $saved;
  $last = substr $saved, -1;
}

$state = "longer" if $state eq "same" and $last ne "\n" and !eof $live;
print "$state ", $path =~ tr/\x00-\x1f/?/r, "\n";
