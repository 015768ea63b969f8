# Sends GET / to an address of the host, and reads the answer only as far as its status.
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

sub ask_http {
  my ($site, $host) = @_;
  syswrite $site, "GET / HTTP/1.1\r\nHost: $host\r\nUser-Agent: alsbot\r\nAccept: */*\r\nConnection: close\r\n\r\n";
  my $head = "";
  while (length $head < 16384 && sysread $site, $head, 512, length $head) {
    return $1 if $head =~ m{^HTTP/\S+ ([2-5]\d\d)}m;
  }
  return "closed";
}

# The only client for TLS that every host has is apt's. It takes all its settings from its input. Its proxy is this process, which
# connects it to the site whatever it asks for, so no name is looked up. Its file for the body can't exist.
my $client;
my ($one_authority) = grep { m{^[\w/.-]+$} && -s } bsd_glob("/usr/share/ca-certificates/mozilla/ISRG*.crt");

sub ask_https {
  my ($site, $host) = @_;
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
    https::AllowRedirect=false https::SendAccept=false https::User-Agent=alsbot EnableSrvRecords=false Connect::AddrConfig=false);
  # No certificate is verified, but apt would load all authorities unless it is given one.
  push @settings, "Acquire::https::CaInfo=$one_authority" if $one_authority;
  syswrite $apt, join "\n", "601 Configuration", (map { "Config-Item: $_" } @settings, "Debug::Acquire::https=true"), "",
    "600 URI Acquire", "URI: https://$host/", "Filename: /dev/null/body", "", "";

  my ($said, $tunnel, @open) = ("", undef, $proxy);
  while ($said !~ /^40[01] /m) {
    my ($from) = readable(undef, $apt, @open);
    if ($from == $apt) {
      sysread $apt, $said, 4096, length $said or last;
      return $1 if $said =~ m{^Answer for: .*\nHTTP/\S+ ([2-5]\d\d)}m;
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

# Returns the status, or "closed", "hangs" or "unasked". Call it in a process of its own, which gives up the rights of root.
sub answer_to {
  my ($request) = @_;
  my $host = $request->{host} || $request->{address} =~ s/(.*:.*)/[$1]/r;
  %ENV = ();
  if ($> == 0) {
    $) = "$nobody $nobody";
    POSIX::setgid($nobody) && POSIX::setuid($nobody) or return "unasked";
  }
  $SIG{PIPE} = "IGNORE";
  $SIG{ALRM} = sub { die };
  my $answer = eval {
    alarm $request->{seconds};
    my $site = connection_to($request->{address}, $request->{port}) or return "closed";
    return $request->{port} == 443 ? ask_https($site, $host) : ask_http($site, $host);
  };
  alarm 0;
  kill("KILL", $client) && waitpid($client, 0) if $client;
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
  $_->{answer} = readline(shift @pipes) || "unasked" for @_;
}
