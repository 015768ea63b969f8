# Follows servers.pl, and prints the last entries of the error log of the site that the first argument names. It fails if there
# are none. With a second argument, it prints only the entries of the last that many minutes.
# A line is "| TIME MESSAGE". The address and the request of a visitor are left out.
use POSIX qw(strftime);
my ($name, $minutes) = @ARGV;
my $recent = join "|", map { strftime("%Y/%m/%d %H:%M|.%a %b %d %H:%M", localtime(time - 60 * $_)) } 0 .. $minutes;
my $of_visitors = qr/ limiting (requests|connections)| open[(][)] .* failed [(]2:| access forbidden by rule|AH00128|AH01630/;

# Only what has the form of an entry is read, because a site's owner may have put a link to any file in the place of the log.
sub entries_of {
  my $file = open_file($_[0]) or return;
  seek $file, -(256 << 10), 2;
  read $file, my $text, 256 << 10;
  my $time = qr{\d{4}/\d\d/\d\d [\d:]{8} |\[\w{3} \w{3} \d\d [\d:.]+ \d{4}\] };
  return grep { /^$time(?!\[(\w*:)?(notice|info|debug)\](?!.*PHP))/ && !/$of_visitors/ } split /^(?=$time)/m, $text;
}

read_servers();
my @own = grep { my @names = plain_names($_); @names ? grep { $_ eq $name } @names : $name eq "default" } @servers;
my %logs = map { $_ => 1 } map { @{ $_->{logs} } ? @{ $_->{logs} } : @{ $_->{main}{logs} || [$_->{main}{usual_log}] } } @own ? @own : @servers;
my @entries = grep { !$minutes || /^($recent)/ } map { entries_of($_) } sort { -M $b <=> -M $a } keys %logs;

# Sites may share a log. nginx says which server an entry is about.
my %is_own = map { ($_->{names}[0] => 1) } @own;
@entries = grep { !@own || !/, server: [.]?([^,]*), request: / || $is_own{$1} } @entries or exit 1;

for (@entries > 20 ? @entries[-20 .. -1] : @entries) {
  s/\n.*|\\nStack trace.*|, (client|referer): .*//s;
  s/^\[\w+ (\w+ \d+ [\d:]{8})[^\]]*\] /$1 /;
  s/\[(\w*:\w+|pid [^\]]*|client \S*|remote \S*)\] |\[\w+\] \d+\#\d+: (\*\d+ )?//g;
  s/(FastCGI sent in stderr: "|AH01071: Got error .)(PHP message: )?//;
  print "| ", substr($_, 0, 2000), "\n";
}
