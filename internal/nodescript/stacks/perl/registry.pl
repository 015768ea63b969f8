# The functions that let Docker's daemon talk to a registry. The daemon knows no login, so each request brings one.
# The logins are those of root, of the login user, and of the owners of the paths in the arguments path=PATH. None is ever printed.
sub from_base64 { join "", map { unpack "u", chr(32 + length() * 3 / 4) . $_ } ($_[0] =~ tr|A-Za-z0-9+/||cdr =~ tr|A-Za-z0-9+/| -_|r) =~ /.{1,60}/gs }
sub to_base64 { output_with($_[0], "base64", "-w0") =~ tr|+/|-_|r }
sub to_json { "{" . join(",", map { my $key = $_; "\"$key\":\"" . ($_[0]{$key} =~ s/(["\\])/\\$1/gr) . '"' } sort keys %{$_[0]}) . "}" }
sub string_in { my ($json, $key) = @_; ($json // "") =~ /"\Q$key\E"\s*:\s*"((?:[^"\\]|\\.)*)"/ ? from_json($1) : "" }

# login_of returns what `docker login` has stored for one user and one registry, in a file or with a credential helper.
sub login_of {
  my ($user, $registry) = @_;
  my $file = ((getpwnam $user)[7] // return) . "/.docker/config.json";
  -f $file and -s _ < 1 << 20 and open my $input, "<", $file or return;
  my $config = join "", <$input>;
  my $server = $registry eq "index.docker.io" ? "https://$registry/v1/" : $registry;

  my $helper = string_in(($config =~ /"credHelpers"\s*:\s*\{([^}]*)/)[0] // "", $server) || string_in($config, "credsStore");
  if ($helper =~ /^[\w.-]+\z/) {
    my $answer = output_with($server, "runuser", "-u", $user, "--", "timeout", "10", "docker-credential-$helper", "get");
    my ($name, $secret) = map string_in($answer, $_), qw(Username Secret);
    return $name eq "<token>" ? {identitytoken => $secret} : {username => $name, password => $secret} if $secret ne "";
  }

  my ($entry) = $config =~ m{"(?:https?://)?\Q$registry\E(?:/[^"]*)?"\s*:\s*\{([^\}]*)} or return;
  my $token = string_in($entry, "identitytoken");
  return {identitytoken => $token} if $token ne "";
  my ($name, $password) = split /:/, from_base64(string_in($entry, "auth")), 2;
  defined $password ? {username => $name, password => $password} : ();
}

sub registry_of { $_[0] =~ m{^([^/]*[.:][^/]*|localhost)/} ? $1 : "index.docker.io" }

# ask_registry sends a request about a tag with each login, until the registry accepts one. It returns the answer, or else nothing,
# and then prints "failed=TAG STATUS TEXT".
sub ask_registry {
  my ($tag, $method, $path) = @_;
  my @users = ((map scalar getpwuid((stat)[4]), grep -e, arguments("path")), $ENV{SUDO_USER}, "root");
  my %is_tried;
  my @logins = grep !$is_tried{$_}++, map to_json($_), map login_of($_, registry_of($tag)), grep { defined and !$is_tried{$_}++ } @users;

  my ($status, $body, $error);
  # A login may have expired, while the image is public.
  for my $login (@logins, "{}") {
    ($status, $body) = request($method, $path, "X-Registry-Auth: " . to_base64($login));
    $error = $status == 200 && $body !~ /"errorDetail"/ ? "" : string_in($body, "message") || "no answer";
    return $body if $error eq "";
    last unless $status == 401 or $status == 403 or $error =~ /unauthorized|denied|authenticat|authoriz|credentials/i;
    $status = 401;
  }
  fact "failed", $tag, $status, substr $error, 0, 400;
  undef;
}
