# Prints patterns of du for the mounts below the arguments that don't count: shares, the kernel's own, and the roots of containers.
# A mount that is an argument itself counts.
my %is_argument = map { $_ => 1 } @ARGV;
my @mounts = grep { is_share($_) or is_volatile($_) or $filesystem{$_} eq "overlay" } keys %filesystem;
for my $path (@ARGV) {
  my ($real) = resolve($path);
  for my $mount (grep { index($_, "$real/") == 0 } @mounts) {
    my $below = $path . substr $mount, length $real;
    print $below =~ s/[][*?\\]/\\$&/gr =~ tr/\n/?/r, "\n" unless $is_argument{$below};
  }
}
