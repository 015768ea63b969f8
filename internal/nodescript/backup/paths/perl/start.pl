# Finds out how a stack was started. Docker doesn't record the user and the directory, so this lets Compose read the stack's files with
# each likely pair, and compares the result with the running containers. It prints no value of a variable.
#
# The input has these lines: stack-folder=PATH, stack-container=NAME, stack-option=WORD for the options of Compose, and
# stack-file=PATH for each file that Compose reads.
# It prints "started=USER HOME DIRECTORY" for the pair that fits best, with a dash for each that doesn't matter. Then it prints
# "differs=SERVICE" for each difference that is left, "unset=NAME" for each variable that the files use and don't set, and
# "profile=NAME SERVICE" for each profile of a service. If Compose refuses the files, it prints "refused=STATUS" in the place of the pair.
my %given;
/^stack-(\w+)=(.*)/ and push @{$given{$1}}, $2 while <STDIN>;
my ($folder) = @{$given{folder}};
@ENV{qw(PATH DOCKER_CONFIG PYTHONNOUSERSITE)} = ("$ENV{PATH}:/snap/bin", "/root/.docker", 1);
delete $ENV{PWD};
# Compose may quote a line of an env file in its errors.
open STDERR, ">", "/dev/null";

my $status;
sub output_of {
  open my $output, "-|", @_ or $status = 127, return;
  my $text = join "", <$output>;
  close $output and return $text;
  $status = $? >> 8;
  return;
}

# Compose's versions quote and fold their YAML in different ways, so only letters and digits are compared.
sub squeezed { $_[0] =~ tr/A-Za-z0-9//cdr }

# block_of returns what follows a key with some indentation, up to the next key.
sub block_of {
  my ($text, $indent, $key) = @_;
  $text =~ /^ {$indent}["']?\Q$key\E["']?:(.*\n(?:(?: {$indent}(?: |- ).*)?\n)*)/m ? $1 : undef;
}
sub keys_of { my ($text, $indent) = @_; $text =~ /^ {$indent}["']?([\w.-]+)["']?:/mg }

my $format = '{{index .Config.Labels "com.docker.compose.service"}} image={{urlquery .Config.Image}} user={{urlquery .Config.User}} ' .
  'command={{range .Config.Cmd}}{{urlquery .}}{{end}} {{range .Config.Env}}environment={{urlquery .}} {{end}}' .
  '{{range $key, $value := .Config.Labels}}labels={{urlquery $key "=" $value}} {{end}}' .
  '{{range .Mounts}}{{.Type}}={{urlquery (or .Name .Source)}} {{end}}' .
  '{{range .HostConfig.PortBindings}}{{range .}}ports={{.HostPort}} {{end}}{{end}}';
my @containers = map [split], split /\n/, output_of("docker", "container", "inspect", "--format", $format, @{$given{container}}) // exit 1;

# compose runs the host's Compose on the stack. Starting Compose is much of a small stack's backup, so only a failed first call leads to
# the question whether the host has the plugin at all.
my @program;
sub compose {
  my @words = (@{$given{option}}, @_);
  return output_of(@program, @words) if @program;

  my $text = output_of("docker", "compose", @words);
  my $has_plugin = defined($text // output_of("docker", "compose", "version"));
  @program = $has_plugin ? ("docker", "compose") : "docker-compose";
  return $has_plugin ? $text : output_of(@program, @words);
}

# is_missing reports whether the config lacks one fact of a container.
sub is_missing {
  my ($config, $service, $kind, $value) = @_;
  if ($kind eq "environment" or $kind eq "labels") {
    my ($key, $actual) = split /=/, $value, 2;
    # The image has further keys.
    my $wanted = block_of(block_of($service, 4, $kind) // "", 6, $key) // return;
    return $actual ne "" if $wanted =~ /\A null$/;
    return squeezed($wanted) eq "" if $actual =~ /[^ -~]/;
    return squeezed($wanted) ne squeezed($actual);
  }

  return if $value =~ /[^ -~]|^[0-9a-f]{64}\z/;
  return index(squeezed($config), squeezed($value)) < 0 if $kind eq "bind";
  return index(squeezed($config), squeezed($value =~ s/.*_//r)) < 0 if $kind eq "volume";
  return index(squeezed(block_of($service, 4, $kind) // return), squeezed($value)) < 0;
}

sub differences_from {
  my $config = shift;
  my @differences;
  for my $container (@containers) {
    my ($name, @facts) = @$container;
    my $service = block_of(block_of($config, 0, "services") // "", 2, $name) // next;
    push @differences, map $name, grep { /^(\w+)=(.*)/ and is_missing($config, $service, "$1", decoded("$2")) } @facts;
  }
  @differences;
}

sub config_with {
  my ($user, $home, $directory) = @_;
  local %ENV = (%ENV, $user ? (USER => $user, HOME => $home) : (), $directory ? (PWD => $directory) : ());
  my $profiles = compose("config", "--profiles") // "";
  compose(map(("--profile", $_), split " ", $profiles), "config");
}

# The likely users own the stack's files, or have its folder or one of its mounts in their home.
my @paths = ($folder, map { /^bind=(.*)/ ? decoded($1) : () } map @$_, @containers);
my %is_owner = map { (stat)[4] => 1 } grep -e, $folder, @{$given{file}};
my @users = (["", ""]);
while (my ($name, $uid, $home) = (getpwent)[0, 2, 7]) {
  push @users, [$name, $home] if $uid != 0 and $home =~ m{^/.} and ($is_owner{$uid} or grep { index("$_/", "$home/") == 0 } @paths);
}
my @directories = ("", $folder, $folder =~ m{^((/.*)/[^/]+|/[^/]+)/[^/]+\z});

my @texts = map { s/(^|\s)#.*//r } map { lines_of($_) } grep { -f and -s _ < 1 << 20 } @{$given{file}};
my %is_used = map { $_ => 1 } map { (s/\$\$//gr =~ /\$\{?([A-Za-z_]\w*)/g, m{(?:^|[\s"'\[])~[/:]} ? "HOME" : ()) } @texts;
@users = $users[0] unless $is_used{HOME} or $is_used{USER};
@directories = "" unless $is_used{PWD};

my ($best, $best_config, @left);
TRY: for my $user (@users) {
  for my $directory (grep defined, @directories) {
    my $config = config_with(@$user, $directory) // next;
    my @differences = differences_from($config);
    ($best, $best_config, @left) = ([@$user, $directory], $config, @differences) if !$best or @differences < @left;
    last TRY unless @left;
  }
}

print $best ? "started=" . join(" ", map { $_ eq "" ? "-" : encoded($_) } @$best) : "refused=$status", "\n";
print "differs=$_\n" for @left;

my $services = block_of($best_config // "", 0, "services") // "";
for my $name (keys_of($services, 2)) {
  my $service = block_of($services, 2, $name);
  print "profile=$_ $name\n" for (block_of($service, 4, "profiles") // "") =~ /- ["']?([\w.-]+)/g;
  # A key without a value takes it from the caller.
  $is_used{$_} = 1 for (block_of($service, 4, "environment") // "") =~ /^ {6}([\w.-]+): null$/mg;
}
delete $is_used{$_} for map { /^(?:export\s+)?(\w+)\s*=/ } @texts;
print "unset=$_\n" for sort keys %is_used;
