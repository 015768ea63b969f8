# state_of says whether a place has files. It follows no link, and leaves out the places that are keys of a hash.
# A page of welcome is no file. A folder with the marker is unfinished, whatever else it has.
my $marker = ".alsbot-unfinished";
sub state_of {
  my ($top, $others) = @_;
  return "share" if (resolve($top))[1];
  lstat $top or return $!{ENOENT} ? "absent" : "files";
  return is_welcome($top, -s _) ? "empty" : "files" unless -d _;
  return "unfinished" if lstat "$top/$marker";
  my @folders = $top;
  while (defined(my $folder = pop @folders)) {
    opendir my $entries, $folder or return "files";
    while (defined(my $name = readdir $entries)) {
      my $path = "$folder/$name";
      next if $name =~ /^(\.\.?\z|\.alsbot-)/ or $others->{$path} or is_share($path) or !lstat $path;
      if (-d _) { push @folders, $path } elsif (!is_welcome($path, -s _)) { return "files" }
    }
  }
  "empty";
}
