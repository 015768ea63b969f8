# Prints the containers of all stacks, and their images. It prints no variable of a container.
my @ids = containers_of() or fact("listed", "yes"), exit;

my $format = join " ", "{{.Name}}", map(label("com.docker.compose.$_"), qw(project service depends_on)),
  "{{urlquery .Config.Image}} {{.Image}} {{.State.Status}} {{with .State.Health}}{{.Status}}{{end}} {{.RestartCount}}",
  "{{urlquery .Created}} {{urlquery .State.StartedAt}}";
my @containers = inspect("container", $format, @ids) or exit 1;
fact "member", @$_ for @containers;

my %is_used = map { $_->[5] => 1 } @containers;
my %is_image = (%is_used, map { $_ => 1 } split " ", output_of("docker", "images", "-q", "--no-trunc"));
my @images = images(keys %is_image);
my %is_running = map { $_->{content} => 1 } grep $is_used{$_->{id}}, @images;
print_image($_) for grep $is_running{$_->{content}}, @images;

fact "snapshotter", "yes" if (request("GET", "/info"))[1] =~ /io\.containerd\.snapshotter/;
for my $program (["docker", "compose"], ["docker-compose"]) {
  my ($version) = output_of(@$program, "version", "--short") =~ /(\S+)/ or next;
  fact "compose", $program->[0], $version;
  last;
}
fact "listed", "yes";
