# These functions find the running database servers that some directories belong to.

# running_servers returns [KIND, PID, DEVICE:INODE] for each running server and its data directory. The inode is the same inside
# and outside a container. It is "unknown" if even root may not inspect the process.
sub running_servers {
  my %kinds = qw(postgres postgresql postmaster postgresql mariadbd mariadb mysqld mysql mongod mongodb);
  my (@servers, %is_known);
  for my $process (glob "/proc/[0-9]*") {
    my ($program) = lines_of("$process/comm") or next;
    my $kind = $kinds{$program} or next;
    my $data = "$process/cwd";
    my $is_hidden = !stat($data) && $!{EACCES};
    if ($kind eq "mongodb") {
      # MongoDB has a second lock file in a temporary directory below its data.
      my ($top) = sort map { readlink($_) =~ m{(.*)/WiredTiger\.lock$} } glob "$process/fd/*";
      $data = "$process/root$top";
    }
    next unless $is_hidden or grep { -e "$data/$_" } qw(postmaster.pid ibdata1 mysql.ibd aria_log_control WiredTiger.lock);
    my $inode = $is_hidden ? "unknown" : join ":", (stat $data)[0, 1];
    push @servers, [$kind, $process =~ s{.*/}{}r, $inode] unless $is_known{$kind, $inode}++;
  }
  @servers;
}

# servers_of takes directories with files of databases, and returns "KIND PID DIRECTORY" for the servers that they belong to.
# A server that can't be inspected may own any directory with its lock file.
sub servers_of {
  my @directories = @_ or return;
  my @servers = running_servers() or return;
  my %locks = qw(postgresql postmaster.pid mariadb ibdata1 mysql ibdata1 mongodb WiredTiger.lock);
  my (@found, %is_seen);
  for my $path (@directories) {
    for (; $path and !$is_seen{$path}++; $path =~ s{/[^/]*\z}{}) {
      my $inode = join ":", (stat $path)[0, 1];
      my ($owner) = grep { $$_[2] eq $inode or $$_[2] eq "unknown" and -e "$path/$locks{$$_[0]}" } @servers;
      push @found, "@$owner[0, 1] " . $path =~ tr/\x00-\x1f/?/r if $owner;
    }
  }
  @found;
}
