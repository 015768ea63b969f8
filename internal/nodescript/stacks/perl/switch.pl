# Gives some services of a stack another image. The arguments are image="TAG OLD NEW SERVICE...", up=WORD for each argument of Compose,
# and service=NAME for each service that those name. The last argument is the fingerprint that the stack must still have, or 0.
# It prints "skipped=REASON" if it has changed nothing, and otherwise "switching=yes" before the first change.
sub skip { fact "skipped", @_; exit }
!$is_refused and fingerprint() == $ARGV[-1] or skip("edited");

sub containers_in { my %is_wanted = map { $_ => 1 } @_; grep $is_wanted{label($_, "service")}, @containers }
sub tag { output_of("docker", "tag", @_); $? and fail("docker tag has failed") }

# scale_of returns the option that keeps the number of a service's containers. No hash covers that number, so it may have been edited.
sub scale_of {
  my ($name) = @_;
  my $service = $config->{services}{$name};
  my %numbers = map { label($_, "container-number") => 1 } containers_in($name) or return;

  my $is_plain = keys %numbers == 1 && !$service->{scale} && !$service->{deploy}{replicas} && !grep /^\Q$name\E=/, arguments("up");
  $is_plain ? () : ("--scale", "$name=" . keys %numbers);
}

# `up` gives each service what its tag names. So each tag has to name the image that runs, even if somebody has pulled or built another.
# %during has the image that each tag names during `up`, and %afterwards the one that it names in the end.
my %is_updated = map { my (undef, undef, undef, @services) = split; map { $_ => 1 } @services } arguments("image");
my @unchanged = containers_in(grep !$is_updated{$_}, arguments("service"));
my %during = map { $_->{Config}{Image} => $_->{Image} } grep $_->{Config}{Image} !~ /@|^(sha256:)?[0-9a-f]{12,}\z/, @unchanged;
my %afterwards = map { $_ => id_of($_) } keys %during;

for (arguments("image")) {
  my ($tag, undef, $digest, @services) = split;
  my $new = image_with($tag, $digest) // skip("gone");
  $during{$tag} = $afterwards{$tag} = $new;

  # An image that differs only in other architectures needs no new container.
  my %is_running = map { $_->{Image} => 1 } containers_in(@services);
  my ($wanted, @running) = inspect("image", $new, keys %is_running);
  $during{$tag} = $running[0]{Id} if @running == 1 and content_of($running[0]) == content_of($wanted);
}
my @borrowed = grep $during{$_} ne $afterwards{$_}, keys %during;
id_of($during{$_}) or skip("gone") for @borrowed;

# The image that lends its tag gets another one meanwhile, because Docker may forget an image without a name.
sub parking_of { kept_name($_[0], $afterwards{$_[0]}) }
fact "switching", "yes";
my @parked = grep { $afterwards{$_} and !id_of(parking_of($_)) } @borrowed;
tag($afterwards{$_}, parking_of($_)) for @parked;
tag($during{$_}, $_) for keys %during;

# Compose waits for the services that others depend on, which may take for ever.
my @up = (@compose, arguments("up"), map scale_of($_), arguments("service"));
my $output = output_of("sh", "-c", 'exec timeout 1800 "$@" 2>&1 </dev/null', "up", @up);
my $status = $? >> 8 || $?;

tag($afterwards{$_}, $_) for grep $afterwards{$_}, @borrowed;
output_of("docker", "rmi", parking_of($_)) for @parked;

# Compose's other lines may quote the stack's files.
exit unless $status;
my $known_error = qr/Error response from daemon|dependency failed|service "[\w.-]+" didn't complete|container \S+ (?:exited|is)/;
my @errors = $output =~ /^($known_error.*)/mg;
fail($status == 124 ? "Compose has waited for 30 minutes" : $errors[-1] // "Compose has ended with status $status");
