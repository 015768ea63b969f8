# Sends GET / to an address of the host, and reads the answer only as far as its headers. It follows the redirects to the host's own sites.
use Socket qw(:DEFAULT inet_pton pack_sockaddr_in6);

# Perl's own variables for the user leave the saved ID as it is, so the process could become root again.
require POSIX if $> == 0;
my $nobody = 65534;

sub connection_to {
  my ($address, $port) = @_;
  my $family = $address =~ /:/ ? AF_INET6 : AF_INET;
  my $packed = inet_pton($family, $address) or return;
  socket(my $socket, $family, SOCK_STREAM, 0) or return;
  return connect($socket, $family == AF_INET ? pack_sockaddr_in($port, $packed) : pack_sockaddr_in6($port, $packed)) && $socket;
}

# Returns those of some handles that can be read within some seconds.
sub readable {
  my ($seconds, @handles) = @_;
  my $bits = "";
  vec($bits, fileno $_, 1) = 1 for @handles;
  return select($bits, undef, undef, $seconds) > 0 ? grep { vec($bits, fileno $_, 1) } @handles : ();
}

# Returns the status in the beginning of an answer, and the target of a redirect. It returns nothing while one of them may still come.
sub read_head {
  my ($status, $rest) = $_[0] =~ m{^HTTP/\S+ ([2-5]\d\d)(.*)}ms or return;
  return $status if $status !~ /^30[12378]$/;
  my ($headers) = $rest =~ /^(.*?\n)\r?\n/s or return;
  return $status, $headers =~ /^location:[ \t]*([!-~]{1,2000})[ \t\r]*$/im;
}

sub ask_http {
  my ($site, $host, $path) = @_;
  syswrite $site, "GET $path HTTP/1.1\r\nHost: $host\r\nUser-Agent: alsbot\r\nAccept: */*\r\nConnection: close\r\n\r\n";
  my $head = "";
  while (length $head < 16384 && sysread $site, $head, 512, length $head) {
    my @answer = read_head($head);
    return @answer if @answer;
  }
  return $head =~ m{^HTTP/\S+ ([2-5]\d\d)}m ? $1 : "closed";
}

# The only client for TLS that every host has is apt's. It takes all its settings from its input. Its proxy is this process, which
# connects it to the site whatever it asks for, so no name is looked up. Its file for the body can't exist.
my $client;
my ($one_authority) = grep { m{^[\w/.-]+$} && -s } bsd_glob("/usr/share/ca-certificates/mozilla/ISRG*.crt");

sub ask_https {
  my ($site, $host, $path) = @_;
  socket(my $proxy, AF_INET, SOCK_STREAM, 0);
  bind($proxy, pack_sockaddr_in(0, INADDR_LOOPBACK)) && listen($proxy, 1) or return "unasked";
  my ($port) = unpack_sockaddr_in(getsockname $proxy);
  socketpair(my $apt, my $its_end, AF_UNIX, SOCK_STREAM, 0) or return "unasked";
  if (!($client = fork // return "unasked")) {
    open(STDIN, "<&", $its_end) && open(STDOUT, ">&", $its_end) && open(STDERR, ">&", $its_end) && exec "/usr/lib/apt/methods/https";
    exit 1;
  }
  close $its_end;
  my @settings = map { "Acquire::$_" } "https::Proxy=http://127.0.0.1:$port", qw(https::Verify-Peer=false https::Verify-Host=false
    https::AllowRedirect=false https::SendAccept=false https::User-Agent=alsbot EnableSrvRecords=false Connect::AddrConfig=false
    Send-URI-Encoded=true);
  # No certificate is verified, but apt would load all authorities unless it is given one.
  push @settings, "Acquire::https::CaInfo=$one_authority" if $one_authority;
  syswrite $apt, join "\n", "601 Configuration", (map { "Config-Item: $_" } @settings, "Debug::Acquire::https=true"), "",
    "600 URI Acquire", "URI: https://$host$path", "Filename: /dev/null/body", "", "";

  my ($said, $tunnel, @open) = ("", undef, $proxy);
  while ($said !~ /^40[01] /m) {
    my ($from) = readable(undef, $apt, @open);
    if ($from == $apt) {
      sysread $apt, $said, 4096, length $said or last;
      my @answer = read_head($said =~ m{^Answer for: [^\n]*\n(.*)}ms ? $1 : "");
      return @answer if @answer;
    } elsif ($from == $proxy) {
      accept $tunnel, $proxy;
      close $proxy;
      sysread $tunnel, my $ignored, 4096;
      syswrite $tunnel, "HTTP/1.1 200 OK\r\n\r\n";
      @open = ($tunnel, $site);
    } elsif (sysread $from, my $data, 16384) {
      syswrite $from == $site ? $tunnel : $site, $data;
    } else {
      shutdown $tunnel, SHUT_WR;
      @open = ();
    }
  }
  return $tunnel ? "closed" : "unasked";
}

sub end_client {
  kill("KILL", $client) && waitpid($client, 0) if $client;
  undef $client;
}

sub host_of { return $_[0]{host} || $_[0]{address} =~ s/(.*:.*)/[$1]/r }

sub ask_once {
  my ($request, $path) = @_;
  my $site = connection_to($request->{address}, $request->{port}) or return "closed";
  my @answer = ($request->{port} == 443 ? \&ask_https : \&ask_http)->($site, host_of($request), $path);
  end_client();
  return @answer;
}

# A redirect is followed only if it stays with its request, or names the site and the port of one of these.
my @own_requests;
my $most_redirects = 5;

# Returns the request and the path to which a redirect leads, or nothing if it isn't followed.
sub follow {
  my ($from, $path, $location) = @_;
  my ($scheme, $host, $port, $to) = $location =~ m{^(?:(?:(https?):)?//([\w.-]+|\[[\da-f:]+\])(?::(\d+))?(?=[/?\#]|$))?([^\#]*)}i;
  return if !$host && $to =~ m{^([\w+.-]+:|//|$)};
  my $base = $host ? "/" : $path =~ s/[?].*//r;
  $base =~ s{[^/]*$}{} if $to !~ /^[?]/;
  $to = "$base$to" if $to !~ m{^/};

  my $usual_port = !$scheme ? $from->{port} : lc $scheme eq "https" ? 443 : 80;
  return if $port && $port != $usual_port;
  return $from, $to if lc($host || host_of($from)) eq host_of($from) && $usual_port == $from->{port};

  # The path / of another request has an answer of its own.
  my ($next) = grep { $_->{host} && $_->{host} eq lc $host && $_->{port} == $usual_port } @own_requests;
  return $next && $to ne "/" ? ($next, $to) : ();
}

# Returns the last status, with the path if a redirect has led to a failure. Another port may refuse alsbot, as for lack of a client's
# certificate, so a connection that is closed there says nothing.
sub ask_through_redirects {
  my ($request) = @_;
  my ($hop, $path) = ($request, "/");
  my ($status, $location) = ask_once($hop, $path);
  for (1 .. $most_redirects) {
    my ($next, $to) = $location ? follow($hop, $path, $location) : () or last;
    my @answer = ask_once($next, $to);
    last if $next != $request && $answer[0] !~ /^\d/;
    ($hop, $path, $status, $location) = ($next, $to, @answer);
  }
  # A query may contain a token.
  return $status =~ /^[45]/ && $path =~ m{^(/[\w./-]{1,60})(?:[?;]|$)} ? "$status $1" : $status;
}

# Returns the status, or "closed", "hangs" or "unasked". Call it in a process of its own, which gives up the rights of root.
sub answer_to {
  my ($request) = @_;
  %ENV = ();
  if ($> == 0) {
    $) = "$nobody $nobody";
    POSIX::setgid($nobody) && POSIX::setuid($nobody) or return "unasked";
  }
  $SIG{PIPE} = "IGNORE";
  $SIG{ALRM} = sub { die };
  my $answer = eval {
    alarm $request->{seconds};
    return ask_through_redirects($request);
  };
  alarm 0;
  end_client();
  return $answer || "hangs";
}

# Gives each request its answer. The next request follows after the answer, or after 20 ms, so sites that hang share one wait.
sub ask_all {
  my @pipes;
  for my $request (@_) {
    my $child = open(my $pipe, "-|") // die;
    if (!$child) {
      syswrite STDOUT, answer_to($request);
      exit;
    }
    push @pipes, $pipe;
    readable(0.02, $pipe);
  }
  @$_{qw(answer path)} = split " ", readline(shift @pipes) || "unasked" for @_;
}
