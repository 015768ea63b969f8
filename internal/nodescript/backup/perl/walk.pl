# These functions find out whether a directory has data. They open none of its files, and touch no share, because a share may hang.
# The working directory is the root, and a dot is put before each path.
use strict;

sub lines_of { open my $file, "<", shift or return; chomp(my @lines = <$file>); @lines }

sub decoded { $_[0] =~ tr/+/ /r =~ s/%(\w\w)/chr hex $1/ger }
sub encoded { $_[0] =~ s{([^\w/.-])}{sprintf "%%%02X", ord $1}ger }

my %filesystem;
for (lines_of("./proc/self/mountinfo")) {
  my ($point, $type) = /^(?:\S+ ){4}(\S+) .*? - (\S+)/ or next;
  $filesystem{$point =~ s/\\(\d{3})/chr oct $1/ger} = $type;
}
sub is_share { ($filesystem{$_[0]} // "") =~ /^(nfs|cifs|smb|fuse($|\.)|autofs|ceph|9p|afs|lustre)/ }
sub is_volatile { ($filesystem{$_[0]} // "") =~ /^(proc|sysfs|devtmpfs|devpts|squashfs|iso9660)$/ }

# mount_of returns the mount point above a path that has no links.
sub mount_of {
  my $path = shift;
  $path =~ s{/[^/]*\z}{} until $path eq "" or $filesystem{$path};
  $path || "/";
}

# resolve returns a path without links, and whether it is on a share.
sub resolve {
  my @rest = split m{/}, shift;
  my ($done, $links) = ("", 0);
  while (defined(my $name = shift @rest)) {
    next if $name eq "" or $name eq ".";
    if ($name eq "..") { $done =~ s{/[^/]*\z}{}; next }
    return (join("/", $done, $name, @rest), 1) if is_share("$done/$name");
    my $target = readlink ".$done/$name";
    if (!defined $target or ++$links > 40) { $done .= "/$name"; next }
    $done = "" if $target =~ m{^/};
    unshift @rest, split m{/}, $target;
  }
  return ($done || "/", 0);
}

# of_package has the files that packages have put there.
my %of_package;
sub learn_packages {
  my @roots = @_;
  my %real = map { $_ => (resolve($_))[0] } @roots;
  my $any = join "|", @roots;
  -d "./var/lib/dpkg/info" and open my $lists, "-|", "grep", "-rhsE", "--include=*.list", "^($any)/", "./var/lib/dpkg/info" or return;
  /^($any)(.*)/ and $of_package{$real{$1} . $2} = 1 while <$lists>;
}

# The web servers copy their pages of welcome into place, so dpkg doesn't list those.
my $apache_page = -s "./usr/share/apache2/default-site/index.html";
sub is_welcome {
  my ($path, $size) = @_;
  $path =~ m{/index\.(nginx-debian|lighttpd)\.html\z} or $path =~ m{/html/index\.html\z} && $apache_page && $size == $apache_page;
}

sub is_dockers_own { my $path = shift; -d ".$path/image" and -d ".$path/containers" and -d ".$path/volumes" }

my %product_with = ("global/pg_control" => "postgresql", aria_log_control => "mariadb", "mysql.ibd" => "mysql", WiredTiger => "mongodb");
# These get the data directories of database servers that has_data meets, and the links of its last call.
my (%product_in, @links);

# has_data ends at the first file that isn't a package's. It doesn't enter the paths that are keys of a hash.
# A tree that has more folders and links than the limits allow counts as data.
my $left_in_all = 50000;
sub has_data {
  my ($top, $skipped) = @_;
  my $left = 5000;
  my @folders;
  @links = ();
  my $is_data = sub {
    my $path = shift;
    return 1 if is_share($path);
    return 0 if is_volatile($path) or !lstat ".$path";
    return !$of_package{$path} && !is_welcome($path, -s _) if -f _;
    push @links, $path if -l _ and !$of_package{$path};
    push @folders, $path if -d _;
    return $path ne $top && !$of_package{$path} && (--$left < 0 || --$left_in_all < 0);
  };
  return 1 if $is_data->($top);
  while (defined(my $folder = pop @folders)) {
    next if is_dockers_own($folder);
    if (my ($mark) = grep { lstat ".$folder/$_" } sort keys %product_with) { $product_in{$folder} = $product_with{$mark}; next }
    opendir my $entries, ".$folder" or return 1;
    while (defined(my $name = readdir $entries)) {
      return 1 if $name ne "." and $name ne ".." and !$skipped->{"$folder/$name"} and $is_data->("$folder/$name");
    }
  }
  return 0;
}

# is_listable reports whether a record can hold a path.
sub is_listable { my $path = shift; $path !~ /[\x00-\x1f\x7f]/ && utf8::decode($path) }

# identities_of returns "INODE-BIRTH" for each path, or "" if it is gone. A filesystem gives the number of a removed directory to the
# next new one, so the time of birth belongs to it. That time is 0 where the filesystem has none.
sub identities_of {
  my @paths = @_;
  my %identity;
  local $/ = "\0";
  for (my $first = 0; $first < @paths; $first += 200) {
    my @some = grep { defined and lstat } @paths[$first .. $first + 199] or next;
    open my $stat, "-|", "stat", "--printf", '%i-%W %n\0', "--", @some or next;
    /^(\S+) (.*)\0/s and $identity{$2} = $1 while <$stat>;
  }
  map { $identity{$_} // "" } @paths;
}
