# The functions that let Docker's daemon talk to a registry. The daemon knows no login, so each request brings one.
# The logins are those of root, of the login user, and of the owners of the paths in the arguments path=PATH. None is ever printed.
sub registry_of { $_[0] =~ m{^([^/]*[.:][^/]*|localhost)/} ? $1 : "index.docker.io" }

# login_of returns what `docker login` has stored for one user and one registry, in a file or with a credential helper.
sub login_of {
  my ($user, $registry) = @_;
  my $file = ((getpwnam $user)[7] // return) . "/.docker/config.json";
  -f $file and -s _ < 1 << 20 and open my $input, "<", $file or return;
  my $config = from_json(join "", <$input>);
  my $server = $registry eq "index.docker.io" ? "https://$registry/v1/" : $registry;

  # The user has chosen the helper, so it runs with that user's rights.
  my $helper = $config->{credHelpers}{$server} || $config->{credsStore};
  if ($helper =~ /^[\w.-]+\z/) {
    my $answer = from_json(output_with($server, "runuser", "-u", $user, "--", "timeout", "10", "docker-credential-$helper", "get"));
    my ($name, $secret) = @$answer{qw(Username Secret)};
    return $name eq "<token>" ? {identitytoken => $secret} : {username => $name, password => $secret} if $secret ne "";
  }

  my ($key) = grep m{^(https?://)?\Q$registry\E(/|\z)}, sort keys %{$config->{auths}} or return;
  my $entry = $config->{auths}{$key};
  return {identitytoken => $entry->{identitytoken}} if $entry->{identitytoken};
  my ($name, $password) = split /:/, output_with($entry->{auth}, "base64", "-d"), 2;
  defined $password ? {username => $name, password => $password} : ();
}

# logins_for returns the different logins that the users have for the registry of a tag, as JSON.
sub logins_for {
  my ($tag) = @_;
  my @owners = map scalar getpwuid((stat)[4]), grep -e, arguments("path");
  my (%is_user, %is_login);
  my @users = grep { defined and !$is_user{$_}++ } @owners, $ENV{SUDO_USER}, "root";
  grep !$is_login{$_}++, map to_json($_), map login_of($_, registry_of($tag)), @users;
}

# error_in returns the error in an answer of the daemon, or "". A pull has the status 200 even if it fails on the way.
sub error_in {
  my ($status, $body) = @_;
  return from_json($body)->{message} || "no answer" if $status != 200;
  my ($line) = $body =~ /^(.*"errorDetail".*)/m or return "";
  from_json($line)->{errorDetail}{message} || "no answer";
}

# ask_registry sends a request about a tag with each login, until the registry accepts one. It returns the answer, or else nothing,
# and then prints "failed=TAG STATUS TEXT".
sub ask_registry {
  my ($tag, $method, $path) = @_;
  my ($status, $body, $error);

  # A login may have expired, while the image is public.
  for my $login (logins_for($tag), "{}") {
    ($status, $body) = request($method, $path, "X-Registry-Auth: " . output_with($login, "base64", "-w0") =~ tr|+/|-_|r);
    $error = error_in($status, $body) or return $body;
    last unless $status == 401 or $status == 403 or $error =~ /unauthorized|denied|authenticat|authoriz|credentials/i;
    $status = 401;
  }

  fact "failed", $tag, $status, substr $error, 0, 400;
  undef;
}
