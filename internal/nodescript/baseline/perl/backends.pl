# Follows servers.pl, and says where the servers pass their requests. A target is a port of the host, the path of a socket, "away" for
# another machine, or "unknown" if only a variable or the lookup of a name would say.
use Cwd qw(abs_path);

# A server can listen on a floating address while another machine has it.
my $own_addresses;
sub is_own { return $_[0] =~ /^(127[.]|::1$)/ || ($own_addresses //= qx(ip -o address show)) =~ m{ inet6? \Q$_[0]\E[/ ]} }

sub unique { my %seen; return grep { !$seen{$_}++ } @_ }

my %usual_ports = (ajp => 8009, fcgi => 8000, scgi => 4000, uwsgi => 3031, h2 => 443, ws => 80);

sub target_of {
  my ($url) = @_;
  # Debian's socket of PHP is a link to that of one version.
  return (abs_path("$1") // $1) =~ tr/!-~/?/cr if $url =~ m{unix:(/[^:|\$]+)(?:[:|]|$)};
  my ($scheme, $host, $port) = $url =~ m{^(?:(\w+)://)?(\[[^\]]*\]|[^/:\$]*)(?::(\d+))?(?:[/\$]|$)} or return "unknown";
  $host =~ tr/[]//d;
  return $port || $usual_ports{$scheme} || ($scheme =~ /s$/ ? 443 : 80) if $host =~ /^(localhost|0[.]0[.]0[.]0)$/ || $host =~ /^[\d.]+$|:/ && is_own($host);
  return $host =~ /^[\d.]+$|:/ ? "away" : "unknown";
}

sub targets_of {
  my ($main, @urls) = @_;
  return unique(map { target_of($_) } map { m{^(?:\w+://)?([^/\$]*)} && $main->{pools}{$1} ? @{ $main->{pools}{$1} } : $_ } @urls);
}

# Returns the URLs that a request for / is certain to meet, and then those that it may meet. Each list is missing if it is empty.
sub urls_for_root {
  my %passes = %{ $_[0]{passes} || {} };
  my @maybe = map { @{ $passes{$_} || [] } } "maybe", @{ $_[0]{fallbacks} || [] };
  return $passes{root}, @maybe ? \@maybe : ();
}

# Returns the targets of a request for /. If a target is another server of these configs, as Apache behind nginx is, that one's count.
sub targets_behind {
  my ($name, $server, $depth) = @_;
  my ($urls) = grep { $_ } map { urls_for_root($_) } $server, $server->{main};
  return map {
    my $port = $_;
    my @there = $depth < 3 ? grep { grep { $_->{port} eq $port } @{ $_->{listens} } } @servers : ();
    my ($next) = ((grep { grep { $_ eq $name } @{ $_->{names} } } @there), @there);
    my @further = $next ? targets_behind($name, $next, $depth + 1) : ();
    @further ? @further : $port;
  } targets_of($server->{main}, @{ $urls || [] });
}

sub all_targets {
  return unique(map { targets_of($_->{main} || $_, map { @{ $_ || [] } } values %{ $_->{passes} || {} }) }
    @servers, unique(map { $_->{main} } @servers));
}
