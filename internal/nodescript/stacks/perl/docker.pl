# The functions that all programs about stacks share. Each argument is KEY=VALUE, and a key may occur several times.
use IO::Socket::UNIX;
$| = 1;
@ENV{qw(PATH DOCKER_HOST)} = ("$ENV{PATH}:/snap/bin", "unix:///run/docker.sock");
my %given;
/^(\w+)=(.*)/s and push @{$given{$1}}, $2 for @ARGV;
# Compose may quote a line of an env file in its errors.
open STDERR, ">", "/dev/null";

# Any call would start a Docker that is off, and its containers with it.
system(qw(systemctl -q is-active docker.service snap.docker.dockerd.service)) and fail("Docker isn't running");

sub arguments { @{$given{$_[0]} // []} }
sub escaped { $_[0] =~ s{([^\w/.:@-])}{sprintf "%%%02X", ord $1}ger }
sub fact { my $key = shift; print "$key=", join(" ", map escaped($_), @_), "\n" }
sub fail { print "why=$_[0]\n"; exit 1 }

# output_of returns what a command printed, and leaves its status in $?. output_with gives the command some input first.
sub output_of {
  open my $output, "-|", @_ or $? = 127 << 8, return "";
  my $text = join "", <$output>;
  close $output;
  $text;
}
sub output_with {
  my ($text, @command) = @_;
  unless (open(OUTPUT, "-|") // exit 1) {
    open my $input, "|-", @command or exit 127;
    print $input $text;
    exit !close $input;
  }
  $text = join "", <OUTPUT>;
  close OUTPUT;
  $text;
}

# request sends one request to Docker's daemon, and returns the status and the body of its answer.
sub request {
  my ($method, $path, @headers) = @_;
  my $socket = IO::Socket::UNIX->new(Peer => "/run/docker.sock") or return (0, "");
  print $socket map "$_\r\n", "$method $path HTTP/1.0", "Host: docker", "Content-Length: 0", @headers, "";
  my ($status, $body) = join("", <$socket>) =~ m{^HTTP/\S+ (\d+).*?\r\n\r\n(.*)}s;
  ($status // 0, $body // "");
}

# inspect returns what Docker knows of some containers, images or networks. It leaves out those that don't exist.
sub inspect {
  my ($type, @names) = @_;
  map {
    my ($status, $body) = request("GET", "/${type}s/$_" . ($type eq "network" ? "" : "/json"));
    $status or fail("Docker doesn't answer");
    $status == 200 ? from_json($body) : ();
  } @names;
}

# label returns one of the labels that Compose has given to a container or an image.
sub label { my ($inspected, $name) = @_; ($inspected->{Config}{Labels} // {})->{"com.docker.compose.$name"} }

# containers_of returns the containers that `docker compose up` has created, and that have some further labels.
sub containers_of {
  my @filters = map { ("--filter", "label=com.docker.compose.$_") } "oneoff=False", @_;
  my @ids = sort split " ", output_of("docker", "ps", "-aq", "--no-trunc", @filters);
  $? and fail("Docker doesn't list its containers");
  inspect("container", @ids);
}

# id_of returns the ID of the first image that exists among some names.
sub id_of { my ($image) = inspect("image", @_); $image->{Id} }
sub repository_of { $_[0] =~ s/:[^:\/]*\z//r }
# With the containerd store, the ID of an image is its digest, and stays when the image loses its name.
sub image_with { my ($tag, $digest) = @_; id_of(repository_of($tag) . "\@$digest", $digest) }
# kept_name returns the tag with which the run keeps an image, so that `docker image prune` leaves it alone. expire.sh removes it.
sub kept_name { my ($tag, $digest) = @_; repository_of($tag) . ":alsbot-" . (arguments("run"))[0] . "-" . substr $digest, 7, 12 }

# content_of returns a number that is equal for images which differ only in other architectures.
my (%contents, $last_content);
sub content_of {
  my $content = to_json([@{$_[0]}{qw(RootFS Config)}]);
  $contents{$content} //= ++$last_content;
}

# print_image prints only those variables of an image that name a version or the directory of a database.
sub print_image {
  my ($image) = @_;
  my $config = $image->{Config};
  my @variables = grep m{^(PGDATA|[A-Z_]+_VERSION|[A-Z_]+_MAJOR)=[\w.:+~/-]{1,60}\z}, @{$config->{Env} // []};

  fact "image", @$image{qw(Id Created)}, content_of($image), label($image, "project"),
    ($config->{Labels} // {})->{"org.opencontainers.image.version"}, join(",", sort keys %{$config->{Volumes} // {}}),
    join(",", @variables), join(",", @{$image->{RepoDigests} // []});
}
