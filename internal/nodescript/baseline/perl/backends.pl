# Follows servers.pl, and says where the servers pass their requests. A target is a port of the host, the path of a socket, "away" for
# another machine, or "unknown" if only a variable or the lookup of a name would say.
use Cwd qw(abs_path);

# A server can listen on a floating address while another machine has it.
my $own_addresses;
sub is_own { return $_[0] =~ /^(127[.]|::1$)/ || ($own_addresses //= qx(ip -o address show)) =~ m{ inet6? \Q$_[0]\E[/ ]} }

sub unique { my %seen; return grep { !$seen{$_}++ } @_ }

sub target_of {
  my ($url) = @_;
  # Debian's socket of PHP is a link to that of one version.
  return (abs_path("$1") // $1) =~ tr/!-~/?/cr if $url =~ m{unix:(/[^:|\$]+)(?:[:|]|$)};
  my ($scheme, $host, $port) = $url =~ m{^(?:(\w+)://)?(\[[^\]]*\]|[^/:\$]*)(?::(\d+))?(?:[/\$]|$)} or return "unknown";
  $host =~ tr/[]//d;
  return $port || ($scheme =~ /s$/ ? 443 : 80) if $host =~ /^(localhost|0[.]0[.]0[.]0)$/ || $host =~ /^[\d.]+$|:/ && is_own($host);
  return $host =~ /^[\d.]+$|:/ ? "away" : "unknown";
}

sub targets_of {
  my ($main, @urls) = @_;
  return unique(map { target_of($_) } map { m{^(?:\w+://)?([^/\$]*)} && $main->{pools}{$1} ? @{ $main->{pools}{$1} } : $_ } @urls);
}

# Returns the targets of a request for /. If a target is another server of these configs, as Apache behind nginx is, that one's count.
sub targets_behind {
  my ($name, $server, $depth) = @_;
  my ($urls) = grep { $_ } map { @{ $_->{passes} || {} }{qw(root maybe)} } $server, $server->{main};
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
