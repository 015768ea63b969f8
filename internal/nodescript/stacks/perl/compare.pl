# Compares a stack's files with its containers. It prints no value from the files. If Compose refuses them, it prints "refused=yes".
# Otherwise the lines are:
#
#   runs=SERVICE STATUS IMAGE   for each container
#   has=SERVICE KEY             for build, volumes_from, and a pull_policy with which a plain `up` pulls
#   differs=SERVICE [KIND]      KIND is "removed" if the files lack the service, and "unnoticed" if a plain `up` may miss the edit
#   fingerprint=NUMBER
$is_refused and fact("refused", "yes"), exit;

my %container_of = map { label($_, "service") => $_ } reverse @containers;

# literal returns a value of the config as a container gets it.
sub literal { $_[0] =~ s/\$\$/\$/gr }
sub cleaned { $_[0] =~ s{/+}{/}gr =~ s{(?<=.)/\z}{}r }

# config_as_started returns the config in the form that `up` has hashed. `up` reads the env files, names the container whose network
# a service shares, and drops the dependencies that it wasn't asked to start.
sub config_as_started {
  my $started = from_json($config_text);
  while (my ($name, $service) = each %{$started->{services}}) {
    my $container = $container_of{$name} or next;
    $service->{$_} =~ s/^service:(.*)/container:$container_of{$1}{Id}/ for grep $service->{$_}, qw(network_mode ipc pid);

    my %was_named = map { s/:.*//r => 1 } split /,/, label($container, "depends_on") // next;
    my $dependencies = $service->{depends_on} or next;
    delete @$dependencies{grep !$was_named{$_}, keys %$dependencies};
    %$dependencies or delete $service->{depends_on};
  }
  to_json($started);
}

# has_hash reports whether the files give a service a hash. Compose is slow, so the second way to ask is tried only if the first fails.
my (@started_hashes, @plain_hashes);
sub has_hash {
  my $line = "@_";
  my @without_files = @compose;
  $without_files[$_] =~ /^(-f|--env-file)\z/ and splice @without_files, $_, 2 for reverse 0 .. $#compose;

  @started_hashes = split /\n/, output_with(config_as_started(), @without_files, qw(-f - config --hash *)) unless @started_hashes;
  return 1 if grep $_ eq $line, @started_hashes;
  @plain_hashes = split /\n/, output_of(@compose, qw(config --hash *)) unless @plain_hashes;
  grep $_ eq $line, @plain_hashes;
}

# The hash of a service covers nothing of the top-level volumes, networks, secrets and configs. The following functions compare those.

sub source_at {
  my ($container, $target) = @_;
  my ($mount) = grep cleaned($_->{Destination}) eq cleaned($target), @{$container->{Mounts}};
  $mount->{Name} || $mount->{Source};
}

# has_its_volumes also fails if a mounted folder was moved away. The container still has it, and a new one would get an empty folder.
sub has_its_volumes {
  my ($container, $service) = @_;
  return 0 if grep { $_->{Type} eq "bind" and !-e $_->{Source} } @{$container->{Mounts}};

  my @named = grep { $_->{type} eq "volume" and $_->{source} } @{$service->{volumes} // []};
  !grep source_at($container, literal($_->{target})) ne $config->{volumes}{$_->{source}}{name}, @named;
}

# is_edited_network reports whether `up` would replace a network. Later versions of Compose label it with the hash of its JSON.
sub is_edited_network {
  my ($key, $network) = @_;
  my $hash = ($network->{Labels} // {})->{"com.docker.compose.config-hash"};
  return 0 if !$hash or $config->{networks}{$key}{external};

  my ($text) = $config_text =~ /^  "networks": \{\n.*?^    "\Q$key\E": (\{\n.*?^    \})/ms;
  output_with(compacted(literal($text)), "sha256sum") !~ /^$hash /;
}

sub has_its_networks {
  my ($container, $service) = @_;
  return 1 if $service->{network_mode};

  my %joined = map { $_->{Name} => $_ } inspect("network", keys %{$container->{NetworkSettings}{Networks}});
  for my $key (keys %{$service->{networks}}) {
    my $network = delete $joined{$config->{networks}{$key}{name}};
    return 0 if !$network or is_edited_network($key, $network);
  }
  !%joined;
}

# variable returns the value that a variable has for Compose, which also reads the env files.
sub variable {
  my $override = to_json({services => {alsbot => {image => "none", environment => [@_]}}});
  literal(from_json(output_with($override, @compose, qw(-f - config --format json)))->{services}{alsbot}{environment}{$_[0]});
}

# has_its_files compares the secrets or the configs of a service. Compose mounts those that are files, and copies the others in.
sub has_its_files {
  my ($container, $service, $kind, $folder) = @_;
  for (@{$service->{$kind} // []}) {
    my $wanted = $config->{$kind}{$_->{source}};
    my $target = literal($_->{target} || $_->{source}) =~ s{^(?!/)}{$folder/}r;

    if ($wanted->{file}) {
      return 0 if source_at($container, $target) ne cleaned(literal($wanted->{file}));
    } else {
      my $content = $wanted->{environment} ? variable($wanted->{environment}) : literal($wanted->{content});
      return 0 if $content ne output_of("sh", "-c", 'docker cp "$0" - | tar -xO', "$container->{Id}:$target");
    }
  }
  1;
}

for my $container (@containers) {
  my $name = label($container, "service");
  fact "runs", $name, $container->{State}{Status}, $container->{Image};

  my $service = $config->{services}{$name} or fact("differs", $name, "removed"), next;
  fact "has", $name, $_ for grep $service->{$_}, qw(build volumes_from);
  fact "has", $name, "pull_policy" if $service->{pull_policy} =~ /^(always|refresh|daily|weekly|every_)/;

  my @both = ($container, $service);
  has_hash($name, label($container, "config-hash")) or fact("differs", $name), next;
  has_its_volumes(@both) and has_its_networks(@both) and has_its_files(@both, "secrets", "/run/secrets")
    and has_its_files(@both, "configs", "") or fact "differs", $name, "unnoticed";
}
fact "fingerprint", fingerprint();
