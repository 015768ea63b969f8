# Gives some services of a stack another image. The arguments are image="TAG OLD NEW SERVICE...", up=WORD for each argument of Compose,
# and service=NAME for each service that those name. The last argument is the fingerprint that the stack must still have, or 0.
# It prints "skipped=REASON" if it has changed nothing, and otherwise "switching=yes" before the first change.
sub skip { fact "skipped", @_; exit }
$ARGV[-1] or skip("withheld");
!$is_refused and fingerprint() == $ARGV[-1] or skip("edited");

# `up` gives each service what its tag names. So each tag has to name the image that runs, even if somebody has pulled or built another.
my %is_named = map { $_ => 1 } arguments("service");
my @containers = grep $is_named{$_->[0]}, inspect("container", label("com.docker.compose.service") . " {{urlquery .Config.Image}} {{.Image}}", @ids);
my %is_updated = map { my (undef, undef, undef, @services) = split; map { $_ => 1 } @services } arguments("image");
my %during = map { $_->[1] => $_->[2] } grep { !$is_updated{$_->[0]} and $_->[1] !~ /@|^(sha256:)?[0-9a-f]{12,}\z/ } @containers;
my %afterwards = map { $_ => scalar id_of($_) } keys %during;

for (arguments("image")) {
  my ($tag, undef, $digest, @services) = split;
  my $new = image_with($tag, $digest) // skip("gone");
  $during{$tag} = $afterwards{$tag} = $new;

  # An image that differs only in other architectures needs no new container.
  my %is_service = map { $_ => 1 } @services;
  my %is_running = map { $_->[2] => 1 } grep $is_service{$_->[0]}, @containers;
  my ($wanted, @running) = images($new, keys %is_running);
  $during{$tag} = $running[0]{id} if @running == 1 and $running[0]{content} == $wanted->{content};
}
my @borrowed = grep { $during{$_} ne ($afterwards{$_} // "") } keys %during;
id_of($during{$_}) or skip("gone") for @borrowed;

sub tag { output_of("docker", "tag", @_); $? and fact("why", "docker tag has failed"), exit 1 }
sub parking_of { repository_of($_[0]) . ":alsbot-" . (arguments("run"))[0] . "-" . substr $afterwards{$_[0]}, 7, 12 }
fact "switching", "yes";
my @parked = grep { $afterwards{$_} and !id_of(parking_of($_)) } @borrowed;
tag($afterwards{$_}, parking_of($_)) for @parked;
tag($during{$_}, $_) for keys %during;

# Compose waits for the services that others depend on, which may take for ever.
my $output = output_of("sh", "-c", 'exec timeout 1800 "$@" 2>&1 </dev/null', "up", @compose, arguments("up"));
my $status = $? >> 8 || $?;

tag($afterwards{$_}, $_) for grep $afterwards{$_}, @borrowed;
output_of("docker", "rmi", parking_of($_)) for @parked;

exit unless $status;
my @errors = $output =~ /^((?:Error response from daemon|dependency failed|service "[\w.-]+" didn't complete|container \S+ (?:exited|is)).*)/mg;
print "why=", $status == 124 ? "Compose has waited for 30 minutes" : $errors[-1] // "Compose has ended with status $status", "\n";
exit 1;
