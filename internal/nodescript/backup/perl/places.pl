# Prints the processes of database servers, and then a line "place=PATH REAL_PATH data|share|empty|absent|special" for each place.
# A place is judged without the places below it. The input has the lines of survey.sh, which name some of the places.
# The arguments are root=PATH, whose entries are places too, path=PATH for one more place, and process=NAME.
# With the argument "services", the directories of services are places too. With "references", Compose files are read for further files.
# All paths are encoded as in the query of a URL.
$| = 1;
my (@roots, %places, %is_server, %container_with);
my @facts = <STDIN>;
my %is_asked = map { $_ => 1 } @ARGV;
my @of_services = $is_asked{services} ? service_directories() : ();
$places{$_} = 1 for stack_paths($is_asked{references}, @facts), @of_services;
for (@ARGV, @facts) {
  next if /^volume=\S*[0-9a-f]{64}/;
  push @roots, decoded($1) if /^root=(\S+)/;
  $places{decoded($1)} = 1 if /^(?:root|path|directory|volume|device|mount)=((?:\/|%2F)\S*)/;
  $is_server{$1} = 1 if /^process=(\S+)/;
  $container_with{readlink "./proc/$2/ns/mnt"} = $1 if /^container=(\S+) ([1-9]\d*)/;
}

# is_in_replica_set reads the arguments of a MongoDB, and its config.
sub is_in_replica_set {
  my $pid = shift;
  my $arguments = join "", lines_of("./proc/$pid/cmdline");
  my ($config) = $arguments =~ m{\0(?:-f|--config)[\0=](/[^\0]*)};
  my @lines = $config && -f "./proc/$pid/root$config" ? lines_of("./proc/$pid/root$config") : ();
  $arguments =~ /\0--replSet/ or grep /^[^#]*replSet/, @lines;
}

my %printed;
opendir my $processes, "./proc";
for my $pid (grep /^\d+$/, readdir $processes) {
  my ($name) = lines_of("./proc/$pid/comm");
  $is_server{$name} or next;
  my @targets = map { readlink("./proc/$pid/$_") // () } qw(cwd ns/mnt ns/pid);
  next if @targets < 3;
  my ($directory, $mounts, $pids) = @targets;
  my $where = $container_with{$mounts} // ($pids eq readlink("./proc/self/ns/pid") ? "host" : "guest");
  $places{$directory} = 1 if $where eq "host";
  my $line = "process=$name $where " . encoded($directory) . ($name eq "mongod" && is_in_replica_set($pid) ? " replica\n" : "\n");
  print $line unless $printed{$line}++;
}

# Further entries count as data of the root itself.
my $most_entries = 200;
for my $root (@roots) {
  my ($real, $is_share) = resolve($root);
  !$is_share and opendir my $entries, ".$real" or next;
  for (1 .. $most_entries) {
    my $name = readdir($entries) // last;
    $places{"$root/$name"} = 1 unless $name eq "." or $name eq "..";
  }
}

for my $root (map { (resolve($_))[0] } @roots) {
  $places{$_} = 1 for grep { index($_, "$root/") == 0 and is_share($_) } keys %filesystem;
}
learn_packages(@roots, grep m{^/opt/[\w-]+\z}, @of_services) if @roots;
$places{$_} = [resolve($_)] for keys %places;
my %is_place = map { $_->[0] => 1 } values %places;
my @waiting = sort keys %places;
my $links_left = 200;
while (defined(my $path = shift @waiting)) {
  my ($real, $is_share) = @{$places{$path}};
  my $state = $is_share ? "share" : $real eq "/" || has_data($real, \%is_place) ? "data" : "empty";
  $state = !lstat ".$real" ? "absent" : -d _ || -f _ ? "empty" : "special" if $state eq "empty";
  print "place=", encoded($path), " ", encoded($real), " $state\n";
  # A place with data gets a source, whose backup names the links that lead away. Nothing would name those of an empty place.
  next if $state eq "data" or $is_share or !grep { index($path, "$_/") == 0 } @roots;
  for my $link (map { $path . substr $_, length $real } @links) {
    next if $places{$link} or --$links_left < 0;
    $places{$link} = [resolve($link)];
    push @waiting, $link if $places{$link}[0] !~ m{^/(etc|usr)/};
  }
}
print "store=", encoded($_), " $product_in{$_}\n" for sort keys %product_in;
print "complete=yes\n";
