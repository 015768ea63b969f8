# Prints the containers of all stacks, and their images. It prints no variable of a container.
my @containers = containers_of() or fact("listed", "yes"), exit;

for my $container (@containers) {
  my $state = $container->{State};
  fact "member", $container->{Name}, map(label($container, $_), qw(project service depends_on)), $container->{Config}{Image},
    $container->{Image}, $state->{Status}, $state->{Health}{Status}, ${$container->{RestartCount}}, $container->{Created},
    $state->{StartedAt};
}

# An image that no container uses may have the same content as one that runs, under another digest.
my %is_used = map { $_->{Image} => 1 } @containers;
my %is_image = (%is_used, map { $_ => 1 } split " ", output_of("docker", "images", "-q", "--no-trunc"));
my @images = inspect("image", sort keys %is_image);
my %is_running = map { content_of($_) => 1 } grep $is_used{$_->{Id}}, @images;
print_image($_) for grep $is_running{content_of($_)}, @images;

fact "snapshotter", "yes" if (request("GET", "/info"))[1] =~ /io\.containerd\.snapshotter/;
for my $program (["docker", "compose"], ["docker-compose"]) {
  my ($version) = output_of(@$program, "version", "--short") =~ /(\S+)/ or next;
  fact "compose", $program->[0], $version;
  last;
}
fact "listed", "yes";
