# These functions move an unpacked tree into a live one. They overwrite nothing but a page of welcome.
sub must { $_[0] or die "$_[1]: $!\n" }
sub make_folder { system("mkdir", "-p", "--", $_[0]) == 0 or die "$_[0] couldn't be created\n" }

sub names_in {
  must(opendir(my $entries, $_[0]), $_[0]);
  grep { $_ ne "." and $_ ne ".." and $_ ne $marker } readdir $entries;
}

# copy_attributes gives a folder the owner, mode, ACL and times of another.
sub copy_attributes {
  my ($from, $to) = @_;
  my $tar = "tar --acls --xattrs --xattrs-include='*' --numeric-owner --warning=no-timestamp";
  system("sh", "-c", qq{$tar -C "\$0" --no-recursion -cf - . | $tar -C "\$1" -xpf -}, $from, $to) == 0
    or die "$to: its owner couldn't be set\n";
}

# merge renames what it can, and returns the live paths that were in the way. A folder that exists stays the same one, because it may
# be mounted somewhere. Such a folder has the marker until all is in it, so that half a folder never counts as present.
sub merge {
  my ($from, $to) = @_;
  lstat $from;
  my $is_folder = -d _;
  if (lstat $to and !($is_folder and -d _)) {
    (-d _ ? rmdir $to : is_welcome($to, -s _) && unlink $to) or return $to;
  }
  unless (lstat $to) {
    must(rename($from, $to), $to);
    return;
  }

  my @times = (lstat $from)[8, 9];
  must(mkdir("$to/$marker") || $!{EEXIST}, $to);
  my @in_the_way = map merge("$from/$_", "$to/$_"), names_in($from);
  copy_attributes($from, $to);
  must(rmdir("$to/$marker"), $to);
  utime @times, $to;
  @in_the_way;
}

# make_parents creates the folders above a path. $known has "UID:GID", the mode and "USER:GROUP" for those that the backup has seen.
# Any other one gets the strictest mode, and the owner of the folder above it.
sub make_parents {
  my ($path, $known) = @_;
  my $parent = $path =~ s{/[^/]*\z}{}r;
  return if $parent eq "" or lstat $parent;
  make_parents($parent, $known);

  my $above = join ":", (stat($parent =~ s{/[^/]*\z}{/}r))[4, 5];
  my ($numbers, $mode, $names) = @{$known->{$parent} // [$above, 700]};
  print "note=guessed $parent\n" unless $known->{$parent};
  my ($uid, $gid) = split /:/, $numbers;
  my ($user, $group) = split /:/, $names // "";

  must(mkdir($parent, 0700), $parent);
  must(chown(getpwnam($user // "") // $uid, getgrnam($group // "") // $gid, $parent), $parent);
  must(chmod(oct $mode, $parent), $parent);
}
