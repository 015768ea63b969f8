# Follows servers.pl, backends.pl and request.pl, and asks the host's sites. A request is written NAME,HOST,ADDRESS,PORT. The request
# without a name has the NAME "default", and an empty HOST. These are the arguments:
#
#   listener=ADDRESS:PORT   A socket that listens, as ss prints it.
#   site=REQUEST            A request to send.
#   find=sites              The requests come from the configs instead. Those of site= only get more time.
#   skip=PATTERN            A name or a port that find= leaves out.
#   repeat=LEAST,MOST       How often to send a request again that has worked: LEAST times within 5 s, and MOST times within 1 s.
#   once=NAME               A site whose requests aren't repeated.
#
# It prints "site REQUEST ANSWER" for each request. The path follows if it has failed after a redirect, and the word "limited" after the
# 503 of a server with a rate limit.
# The answer is "away" if the address isn't the host's now. "unasked NAME" is a name without a request, and "end" is the last line.
# "repeats REQUEST ANSWER…" has the answers to a repeated request. With find=, "behind NAME TARGET…" says where a site's config passes its
# requests, and "targets TARGET…" where the configs point at all.
my %given = map { $_ => [] } qw(listener site find skip repeat once);
/^(\w+)=(.*)/ and push @{ $given{$1} }, $2 for @ARGV;
my ($most_names, $most_addresses, $seconds_if_new, $seconds_if_known, $seconds_of_repeats) = (20, 4, 5, 15, 10);
my @unasked;

sub is_skipped {
  my @forms = map { ($_, "$_.site") } $_[0], $_[0] =~ s/^www[.]//r;
  return grep { my $pattern = quotemeta(lc) =~ s/\\\*/.*/gr =~ s/\\\?/./gr; grep /^$pattern$/, @forms } @{ $given{skip} };
}

sub listens_of { my ($server, $port) = @_; return grep { $_->{port} eq $port || $_->{port} eq "any" } @{ $server->{listens} } }

# Returns the addresses at which a port listens. Loopback stands for "any", unless that has a server of its own, such as a status page.
sub addresses_of {
  my ($port) = @_;
  my %bound = map { /^\[?(?:::ffff:)?([^\]%]+).*:$port$/ ? ($1 => 1) : () } @{ $given{listener} };
  my $is_taken = grep { $_->{address} eq "127.0.0.1" } map { listens_of($_, $port) } @servers;
  return $is_taken ? "127.0.0.2" : "127.0.0.1" if $bound{"*"} || $bound{"0.0.0.0"};
  return sort { is_own($b) <=> is_own($a) || $a cmp $b } map { $_ eq "::" ? "::1" : $_ } keys %bound;
}

sub default_server {
  my ($address, $port) = @_;
  for my $wanted ($address, "") {
    my @there = grep { grep { $_->{address} eq $wanted } listens_of($_, $port) } @servers or next;
    my @marked = grep { grep { $_->{address} eq $wanted && $_->{is_default} } listens_of($_, $port) } @there;
    return $marked[0] || $there[0];
  }
  return;
}

# A server with a name gets no request without one, because an app may report each of those as an attack.
sub default_request {
  my ($address, $port) = @_;
  my $server = default_server($address, $port) || { names => [] };
  my ($name) = plain_names($server);
  return is_skipped($name) ? () : "$name,$name,$address,$port" if $name;
  my @names = @{ $server->{names} };
  return is_skipped("default") || @names && !grep({ !/[a-z0-9]/ } @names) ? () : "default,,$address,$port";
}

# Returns, by name and port, the address at which to ask. The names come too, the first one of each server before all others.
sub find_names {
  my (%addresses) = @_;
  my (%in_front, %places, %listed, @first, @further);
  for my $port (keys %addresses) { $in_front{ $_->{main} } ||= listens_of($_, $port) for @servers }
  for my $server (sort { $in_front{ $b->{main} } <=> $in_front{ $a->{main} } } @servers) {
    # A program that has neither port may stand behind one that has.
    my $is_behind = !$in_front{ $server->{main} };
    my @names = grep { /\w/ && $_ ne "_" && !is_skipped($_) && !($is_behind && $places{$_}) } @{ $server->{names} };
    for my $port (grep { !is_skipped($_) } keys %addresses) {
      my @all = map { $_->{address} || $addresses{$port}[0] } $is_behind ? {} : listens_of($server, $port) or next;
      $places{$_}{$port} ||= (grep({ is_own($_) } @all), @all)[0] for @names;
    }
    push @unasked, grep { $places{$_} && !is_plain($_) } @names;
    @names = grep { $places{$_} && is_plain($_) } @names;
    push @first, splice @names, 0, 1;
    push @further, @names;
  }
  return \%places, grep { !$listed{$_}++ } @first, @further;
}

sub find_requests {
  my %addresses = map { my @all = addresses_of($_); @all ? ($_ => \@all) : () } 443, 80;
  my ($places, @names) = find_names(%addresses);
  push @unasked, splice @names, $most_names;
  my (@named, @defaults);
  for my $port (grep { $addresses{$_} && !is_skipped($_) } 443, 80) {
    push @named, map { "$_,$_,$places->{$_}{$port},$port" } grep { $places->{$_}{$port} } @names;
    push @defaults, map { default_request($_, $port) } splice @{ $addresses{$port} }, 0, $most_addresses;
  }
  return unique(@named, @defaults);
}

sub request_of {
  my %request = (text => $_[0], answer => "away");
  @request{qw(name host address port)} = split /,/, $request{text};
  $request{seconds} = (grep { $_ eq $request{text} } @{ $given{site} }) ? $seconds_if_known : $seconds_if_new;
  return \%request;
}

# Known requests need the configs only after a 503.
my $has_servers;
sub need_servers {
  read_servers() if !$has_servers++;
  # This status asks for a second try as root.
  exit 77 if $denied && $> != 0;
}

sub is_limited {
  my ($request) = @_;
  return if $request->{answer} != 503;
  need_servers();
  my @limited = grep { $_->{is_limited} || $_->{main}{is_limited} } @servers;
  return grep { $_ eq $request->{name} } map { plain_names($_) ? plain_names($_) : "default" } @limited;
}

sub refused { return grep { $_->{answer} == 429 || is_limited($_) } @_ }

# perl-base has no finer clock.
sub uptime { return text_of("/proc/uptime") + 0 }

sub print_repeats {
  my ($least, $most) = split /,/, $given{repeat}[0];
  my ($began, $most_changes) = (uptime(), 3);
  my @all = my @due = map { +{ %$_, seconds => $seconds_if_new, first => $_->{answer}, answers => [] } } @_;
  for my $round (1 .. $most) {
    last if !@due || uptime() - $began >= ($round <= $least ? 5 : 1);
    ask_all(@due);
    # A server with a rate limit has said all that it will.
    @due = grep { !refused($_) } @due;
    push @{ $_->{answers} }, $_->{answer} for @due;
    @due = grep { $_->{answer} eq $_->{first} || ++$_->{changes} < $most_changes } @due;
  }
  print "repeats $_->{text} @{ $_->{answers} }\n" for grep { @{ $_->{answers} } } @all;
}

sub print_backends {
  my %servers_of;
  for my $request (@_) {
    my @own = grep { grep { $_ eq $request->{host} } plain_names($_) } @servers;
    @own = default_server(@$request{qw(address port)}) if !$request->{host};
    my @in_front = grep { listens_of($_, $request->{port}) } @own;
    push @{ $servers_of{ $request->{name} } }, @in_front ? @in_front : @own;
  }
  for my $name (grep { @{ $servers_of{$_} } } sort keys %servers_of) {
    print join(" ", "behind", $name, unique(map { targets_behind($name, $_, 0) } unique(@{ $servers_of{$name} }))), "\n";
  }
  print join(" ", "targets", all_targets()), "\n";
}

need_servers() if @{ $given{find} };
my @requests = map { request_of($_) } @{ $given{find} } ? find_requests() : @{ $given{site} };
my @due = @own_requests = grep { is_own($_->{address}) } @requests;
ask_all(@due);
# Sites may share a rate limit. The refused requests are repeated for as long as each second lets some through.
my $until = time + $seconds_of_repeats;
while ((@due = refused(@due)) && time < $until) {
  select undef, undef, undef, 1.05;
  ask_all(@due);
  last if refused(@due) == @due;
}

print join(" ", "site", $_->{text}, $_->{answer}, $_->{path} // (), is_limited($_) ? "limited" : ()), "\n" for @requests;
my %is_asked_once = map { $_ => 1 } @{ $given{once} };
print_repeats(grep { $_->{answer} =~ /^[234]/ && !refused($_) && !$is_asked_once{ $_->{name} } } @requests) if @{ $given{repeat} };
print_backends(@requests) if @{ $given{find} };
print "unasked ", substr(tr/!-~/?/cr, 0, 80), "\n" for splice @unasked, 0, 1000;
print "end\n";
