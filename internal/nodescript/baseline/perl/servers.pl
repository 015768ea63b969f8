# Reads the virtual servers from the configs of the host's running nginx and Apache. It runs neither program, so it changes no file.
# These programs use only perl-base, which every Debian and Ubuntu has.
use strict;
use Fcntl;
use File::Glob qw(bsd_glob GLOB_ERR GLOB_ERROR GLOB_NOMAGIC);

# A server has names, listens, logs, is_limited, passes, and main. That is a record of the same kind, for the settings outside all servers,
# and has the pools of upstream servers too. passes has the URLs to which requests go: under "root" those for the path /, under
# "elsewhere" those that no request for / meets, under "@NAME" those of a named location, and under "maybe" the others. fallbacks has
# the named locations to which a request for / may go on.
my @servers;
# This is true if the user may not read something.
my $denied;
# A config may include itself.
my ($files_left, $deepest) = (20000, 10);

sub open_file {
  sysopen(my $file, $_[0], O_RDONLY | O_NONBLOCK) or do { $denied ||= $!{EACCES}; return };
  return -f $file ? $file : undef;
}

sub text_of {
  my $file = open_file($_[0]) or return "";
  read($file, my $text, 4 << 20);
  return $text;
}

sub absolute { my ($main, $path) = @_; return $path =~ m{^/} ? $path : "$main->{root}/$path" }

sub included {
  my ($main, $pattern, $depth) = @_;
  return if $depth > $deepest || $files_left < 0;
  my @found = bsd_glob(absolute($main, $pattern), GLOB_ERR | GLOB_NOMAGIC);
  $denied ||= GLOB_ERROR && $!{EACCES};
  $files_left -= @found;
  return map { -d $_ ? included($main, "$_/*", $depth + 1) : $_ } @found;
}

# The server is $main->{open} until its block ends.
sub begin_server {
  my ($main) = @_;
  push @servers, $main->{open} = { main => $main, names => [], listens => [], logs => [] };
}

# Takes PORT, ADDRESS or ADDRESS:PORT. A name in the place of the address stands for any address, because it is never looked up.
sub listen_of {
  my ($text, $usual_port, $is_default) = @_;
  my $port = $text =~ s/(?:^|:)(\d+)$// ? $1 : $usual_port;
  my ($address) = $text =~ /^\[?([1-9][\d.]+|[\da-f:]*:[\da-f]+)\]?(?::\*)?$/i;
  return { port => $text =~ /^unix:/ ? 0 : $port, address => lc $address, is_default => $is_default };
}

# A request for / meets no picture, and no longer path, unless that is the script to which the server rewrites it.
sub place_of {
  return "root" if $_[0] eq "/";
  return $_[0] if $_[0] =~ /^@/;
  return "elsewhere" if $_[0] =~ /[.(|:](png|jpe?[?]?g|gif|svg|webp|avif|ico|css|js|mp4|pdf)\b/i && $_[0] !~ /php|html/;
  return $_[0] =~ m{^\^?/(\(([?]:)?)?(\\?[.])?\w} && $_[0] !~ m{^\^?/[^/]*(index|[.]php)} ? "elsewhere" : "maybe";
}

sub read_nginx {
  my ($main, $pattern, $depth, @blocks) = @_;
  for my $file (included($main, $pattern, $depth)) {
    my ($text, @words) = text_of($file);
    while ($text =~ /\G\s*(?:\#[^\n]*|([;{}])|"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|((?:\$\{\w+\}|\\.|[^\s;{}])+))/gs) {
      my $end = $1 or do { push @words, $2 // $3 // $4 // (); next };
      my ($key, @values) = splice @words;
      my $owner = $blocks[1] eq "server" ? $main->{open} : $main;
      # The code of Lua has other comments, and only its braces count.
      next if $key =~ /_by_lua_block$/ && $text =~ /\G((?:[^{}]++|\{(?1)\})*)\}/gc;
      $key = place_of($values[-1]) if $key eq "location";
      my ($place) = (grep(/^(elsewhere$|@)/, @blocks), $blocks[-1] eq "root" ? "root" : "maybe");
      # The page of a missing file or of a server's error isn't the site. Configs use other codes to jump to their app.
      my $falls_back = $key eq "try_files" || $key eq "error_page" && grep /^4(?!04)\d\d$/, @values;
      push @{ $owner->{fallbacks} }, $values[-1] if $falls_back && $values[-1] =~ /^@/ && $place ne "elsewhere";
      $main->{pool} = $main->{pools}{ $values[0] } = [] if $key eq "upstream" && "@blocks" eq "http";
      if    ($end eq "}")                     { pop @blocks }
      elsif ($end eq "{")                     { push @blocks, $key; begin_server($main) if "@blocks" eq "http server" }
      elsif (@blocks && $blocks[0] ne "http") { next }
      elsif ($key eq "include")               { read_nginx($main, $values[0], $depth + 1, @blocks) }
      elsif ($key eq "server_name")           { push @{ $owner->{names} }, map { lc s/^[.]//r } @values }
      elsif ($key eq "listen")                { push @{ $owner->{listens} }, listen_of($values[0], 80, scalar grep /^default/, @values) }
      elsif ($key eq "error_log")             { push @{ $owner->{logs} }, $values[0] }
      elsif ($key =~ /^limit_(req|conn)$/)    { $owner->{is_limited} ||= $place ne "elsewhere" }
      elsif ($key =~ /^(proxy|\w+gi|grpc)_pass$/) { push @{ $owner->{passes}{$place} }, $values[0] }
      elsif ($key eq "server")                { push @{ $main->{pool} }, $values[0] if !grep /^(down|backup)$/, @values }
    }
  }
}

sub read_apache_pass {
  my ($main, $owner, $key, @values) = @_;
  my $place = $main->{place} || "maybe";
  if    ($key =~ /^<location(match)?$/)  { $main->{place} = place_of($values[-1]) }
  elsif ($key =~ m{^</location})         { delete $main->{place} }
  elsif ($key eq "<proxy")               { $main->{pool} = $main->{pools}{$1} ||= [] if $values[0] =~ m{^balancer://([^/]+)} }
  elsif ($key eq "balancermember")       { push @{ $main->{pool} }, $values[0] }
  elsif ($key eq "wsgiscriptalias")      { $owner->{passes}{root} ||= [] if $values[0] eq "/" }
  elsif ($key eq "passengerapproot")     { $owner->{passes}{root} ||= [] }
  elsif ($key eq "sethandler")           { push @{ $owner->{passes}{$place} }, $1 if $values[0] =~ /^proxy:(.*)/ }
  elsif ($key =~ /^proxypass(match)?$/ || $key eq "rewriterule" && $values[2] =~ /[\[,](p|proxy)[\],]/i) {
    $place = place_of(shift @values) if !$main->{place} || $key eq "rewriterule";
    push @{ $owner->{passes}{$place} }, $values[0] if $values[0] ne "!";
  }
}

sub read_apache {
  my ($main, $pattern, $depth) = @_;
  for my $line (map { split /\n/, text_of($_) =~ s/\\\r?\n//gr } included($main, $pattern, $depth)) {
    $line =~ s/\$\{(\w+)\}/$main->{variables}{$1} || $1/ge;
    my ($key, @values) = map { tr/"'//dr } $line =~ /("[^"]*"|[^\s>]+)/g;
    $key = lc $key;
    my $owner = $main->{open} || $main;
    read_apache_pass($main, $owner, $key, @values);
    if    ($key eq "<virtualhost")         { begin_server($main); $main->{open}{listens} = [map { listen_of($_, "any") } @values] }
    elsif ($key eq "</virtualhost")        { delete $main->{open} }
    elsif ($key =~ /^include(optional)?$/) { read_apache($main, $values[0], $depth + 1) }
    elsif ($key eq "servername")           { unshift @{ $owner->{names} }, lc $values[0] =~ s{^\w+://|:\d+$}{}gr }
    elsif ($key eq "serveralias")          { push @{ $owner->{names} }, map { lc } @values }
    elsif ($key eq "errorlog")             { $owner->{logs} = [absolute($main, $values[0])] }
    elsif ($key eq "serverroot")           { $main->{root} = $values[0] }
    elsif ($key eq "define")               { $main->{variables}{ $values[0] } = $values[1] }
  }
}

# Only a service of the host counts, and only a process of root may name another config than the usual one.
sub read_servers {
  my %is_read;
  $denied = !-r "/proc/1/comm";
  for my $process (grep { text_of("$_/comm") =~ /^(nginx|apache2)$/ } bsd_glob("/proc/[0-9]*")) {
    next if text_of("$process/cgroup") !~ m{:/system[.]slice/(?:[^/\n]+[.]slice/)*[^/\n]+[.]service$}m;
    my $command = text_of("$process/cmdline") =~ tr/\0/ /r;
    my %options = text_of("$process/status") =~ /^Uid:\s+0\s/m ? $command =~ m{ -([cdf]) ?(/\S+)}g : ();
    if ($command =~ /^nginx: master/) {
      my $config = $options{c} || "/etc/nginx/nginx.conf";
      read_nginx({ root => $config =~ s{/[^/]*$}{}r, usual_log => "/var/log/nginx/error.log" }, $config, 0) if !$is_read{$config}++;
    } elsif ($command =~ /^\S*apache2 /) {
      my $main = { root => $options{d} || "/etc/apache2", variables => { APACHE_LOG_DIR => "/var/log/apache2" } };
      my $config = absolute($main, $options{f} || "apache2.conf");
      next if $is_read{$config}++;
      read_apache($main, $config, 0);
      # Without a virtual host, the main server answers.
      push @servers, { main => $main, names => $main->{names} || [], listens => [listen_of("", "any")], logs => [] }
        if !grep { $_->{main} == $main } @servers;
    }
  }
  @{ $_->{listens} } or $_->{listens} = [listen_of(80)] for @servers;
}

# Only such a name is ever sent.
sub is_plain { return $_[0] =~ /^[a-z0-9][a-z0-9._-]{0,252}\z/ }

sub plain_names { return grep { is_plain($_) } @{ $_[0]{names} } }
