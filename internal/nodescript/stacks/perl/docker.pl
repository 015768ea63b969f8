# The functions that all programs about stacks share. Each argument is KEY=VALUE, and a key may occur several times.
use IO::Socket::UNIX;
$| = 1;
@ENV{qw(PATH DOCKER_HOST)} = ("$ENV{PATH}:/snap/bin", "unix:///run/docker.sock");
my %given;
/^(\w+)=(.*)/s and push @{$given{$1}}, $2 for @ARGV;
# Compose may quote a line of an env file in its errors.
open STDERR, ">", "/dev/null";

sub arguments { @{$given{$_[0]} // []} }
sub escaped { $_[0] =~ s{([^\w/.:@-])}{sprintf "%%%02X", ord $1}ger }
sub unescaped { $_[0] =~ tr/+/ /r =~ s/%(\w\w)/chr hex $1/ger }
sub from_json { $_[0] =~ s/\\u00(\w\w)|\\(.)/defined $1 ? chr hex $1 : $2 eq "n" ? " " : $2/ger }
sub fact { my $key = shift; print "$key=", join(" ", map escaped($_), @_), "\n" }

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

# inspect returns the fields that a template prints for each of some containers or images. It leaves out those that don't exist.
sub inspect {
  my ($type, $format, @names) = @_;
  return unless @names;
  map [map unescaped($_), split / /, $_, -1], grep /\S/, split /\n/, output_of("docker", $type, "inspect", "--format", $format, @names);
}
sub label { "{{with .Config.Labels}}{{urlquery (index . \"$_[0]\")}}{{end}}" }

# containers_of returns the IDs of the containers that `docker compose up` has created, with some further labels.
sub containers_of {
  my @filters = map { ("--filter", "label=com.docker.compose.$_") } "oneoff=False", @_;
  my @ids = sort split " ", output_of("docker", "ps", "-aq", "--no-trunc", @filters);
  $? and exit 1;
  @ids;
}

# id_of returns the ID of the first image that exists among some names.
sub id_of { for (@_) { my ($image) = inspect("image", "{{.Id}}", $_); return $image->[0] if $image } undef }
sub repository_of { $_[0] =~ s/:[^:\/]*\z//r }
# With the containerd store, the ID of an image is its digest, and stays when the image loses its name.
sub image_with { my ($tag, $digest) = @_; id_of(repository_of($tag) . "\@$digest", $digest) }

# images returns the facts of some images. The field content is equal for those that differ only in other architectures.
sub images {
  my $format = '{{.Id}} {{urlquery .Created}} {{urlquery (json .RootFS) (json .Config)}} {{range .RepoDigests}}{{urlquery .}},{{end}}';
  my %number_of;
  map {
    my ($id, $created, $content, $digests) = @$_;
    my $string = qr/"((?:[^"\\]|\\.)*)"/;
    my ($volumes) = $content =~ /"Volumes":\{(.*?\})\}/;
    +{id => $id, created => $created, digests => $digests, content => $number_of{$content} //= 1 + keys %number_of,
      stack => $content =~ /"com\.docker\.compose\.project":$string/ ? $1 : "",
      version => $content =~ /"org\.opencontainers\.image\.version":$string/ ? from_json($1) : "",
      volumes => join(",", ($volumes // "") =~ /$string/g),
      variables => join(",", $content =~ /"((?:PGDATA|[A-Z_]+_VERSION|[A-Z_]+_MAJOR)=[\w.:+~\/-]{1,60})"/g)};
  } inspect("image", $format, @_);
}
sub print_image { fact "image", @{$_[0]}{qw(id created content stack version volumes variables digests)} }
