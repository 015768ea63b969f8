# Compares a stack's files with its containers. It prints no value from the files.
# The lines are "runs=SERVICE STATUS IMAGE" for each container, "differs=SERVICE", "has=SERVICE KEY" and "fingerprint=NUMBER".
# If Compose refuses the files, it prints "refused=yes".
$is_refused and fact("refused", "yes"), exit;

my $format = join " ", "{{.Id}}", map(label("com.docker.compose.$_"), qw(service config-hash)), "{{.State.Status}} {{.Image}}",
  '{{urlquery .HostConfig.NetworkMode}}{{range .Mounts}} {{.Type}}={{urlquery (or .Name .Source)}}{{end}}' .
  '{{range $name, $_ := .NetworkSettings.Networks}} network={{urlquery $name}}{{end}}';
my @containers = inspect("container", $format, @ids);

sub section { $config =~ /^  "$_[0]": \{\n(.*?)^  \}/ms ? $1 : "" }
sub service { section("services") =~ /^    "\Q$_[0]\E": \{\n(.*?)^    \}/ms ? $1 : undef }
sub values_in { my ($text, $key) = @_; map { from_json($_) =~ s/\$\$/\$/gr =~ s{(?<=.)/+\z}{}r => 1 } $text =~ /"(?:$key)": "(.*)",?$/mg }

# Some versions of Compose hash a service without its env files here, and with them in `up`. `up` also names the container of a
# service whose network it shares. So the second hash is that of the resolved config.
my %id_of = map { $_->[1] => $_->[0] } reverse @containers;
my $resolved = $config =~ s/^(      "(?:network_mode|ipc|pid)": ")service:([\w.-]+)/$1container:$id_of{$2}/mgr;
my @without_files = map $compose[$_], grep { !grep /^(-f|--env-file)\z/, @compose[$_ ? $_ - 1 : 0, $_] } 0 .. $#compose;
my %is_hash = map { $_ => 1 } split /\n/, output_with($resolved, @without_files, "-f", "-", "config", "--hash", "*");
my $is_asked_again;

# The hash covers neither the real names of volumes and networks, nor the files of secrets.
my %known = (volume => {values_in(section("volumes"), "name")}, bind => {values_in($config, "source|file")},
  network => {values_in(section("networks"), "name"), map { $_ => 1 } qw(bridge host none)});

for (@containers) {
  my ($id, $name, $hash, $status, $image, $network_mode, @attached) = @$_;
  fact "runs", $name, $status, $image;
  my $service = service($name) // (fact("differs", $name), next);
  fact "has", $name, $_ for $service =~ /^      "(build|volumes_from|scale)":/mg, $service =~ /^        "(replicas)":/m;

  if (!$is_hash{"$name $hash"} and !$is_asked_again++) {
    $is_hash{$_} = 1 for split /\n/, output_of(@compose, "config", "--hash", "*");
  }
  my @lacking = grep {
    my ($type, $value) = split /=/, $_, 2;
    my $is_in_hash = $type eq "bind" ? $service !~ /^      "(secrets|configs)":/m : $value =~ /^[0-9a-f]{64}\z/ || $value eq $network_mode && $service =~ /"network_mode":/;
    $known{$type} and !$is_in_hash and !$known{$type}{$value};
  } @attached;
  fact "differs", $name if @lacking or !$is_hash{"$name $hash"};
}
fact "fingerprint", fingerprint();
