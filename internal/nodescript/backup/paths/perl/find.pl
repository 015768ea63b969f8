# Finds the files and folders whose names match, in the lists of several backups. A list is the output of `tar -tv --full-time
# --quoting-style=c` or of `restic ls --json`. It stands between the lines "backup ID [TARGET:LINK]..." and "end STATE".
# TARGET and LINK are in hex, and say that the backup has the configured path LINK under the name TARGET.
#
# $scope is "name" or "path", and $pattern has patterns with blanks between them, which must match one after the other.
#
# It prints "backup=ID STATE" for each backup. Then it prints "file=PATH TYPE LIVE" for at most $most paths, each followed by the lines
# "version=SIZE TIME ID...". PATH is in hex. LIVE is "gone", "unknown", or the live file's SIZE:SECONDS. "more=yes" says that further
# paths match. Those that are gone or have changed are printed first, because people search for those.
my ($scope, $pattern, $most) = @ARGV;
my @parts = map qr/$_/i, split " ", $pattern;
my $most_kept = 20000;
my %escapes = (a => "\a", b => "\b", f => "\f", n => "\n", r => "\r", t => "\t", v => "\013");
my $quoted = qr/"((?:[^"\\]++|\\.)*+)"/;
my (%files, %in_backup, %real_path, $id, @links, $has_more);
$| = 1;

sub character { my $character = chr hex shift; utf8::encode($character); $character }
sub escaped {
	my $code = shift;
	return character(substr $code, 1) if length $code > 3;
	return chr oct $code if length $code > 1;
	$escapes{$code} // $code;
}
sub unquoted { $_[0] =~ s/\\([0-7]{3}|u[0-9a-f]{4}|.)/escaped($1)/ger }

sub matches {
	my $text = $scope eq "name" ? substr $_[0], rindex($_[0], "/") + 1 : $_[0];
	$text =~ /$_/gc or return for @parts;
	1;
}

# see notes a member of the present backup, if it matches. A folder has only one version.
sub see {
	my ($path, $type, $version) = @_;
	$path = unquoted($path) if index($path, "\\") >= 0;
	my $real = $path;
	for (@links) {
		my ($target, $link) = @$_;
		$path = $link . substr($path, length $target) and last if rindex("$path/", "$target/", 0) == 0;
	}
	matches($path) or return;
	my $key = "$type$path";
	return $has_more = 1 if not $files{$key} and keys(%files) + keys(%in_backup) >= $most_kept;
	$real_path{$key} //= $real; # The newest backup comes first, and knows best where a link leads.
	$in_backup{$key} = $type eq "d" ? "- -" : $version;
}

while (<STDIN>) {
	if (my ($type, $size, $day, $time, $name) = /^([-hd])\S+ +\S+ +(\d+) (\S+) (\S+) +$quoted/o) {
		# tar lists no size for the further names of a file with hard links.
		see("/" . $name =~ s{/\z}{}r, $type eq "d" ? "d" : "f", ($type eq "h" ? "-" : $size) . " ${day}T${time}Z");
	} elsif (my ($kind, $path, $rest) = /^\{"name":"(?:[^"\\]++|\\.)*+","type":"(file|dir)","path":$quoted(.*)/o) {
		my ($bytes, $modified) = map $rest =~ /"$_":"?([^",]+)/ ? $1 : 0, "size", "mtime";
		see($path, $kind eq "dir" ? "d" : "f", "$bytes $modified");
	} elsif (/^backup (\S+)(.*)/) {
		$id = $1;
		@links = map [map pack("H*", $_), split /:/], split " ", $2;
	} elsif (/^end (\w+)/) {
		print "backup=$id $1\n";
		if ($1 eq "searched") { $files{$_}{$in_backup{$_}} .= " $id" for keys %in_backup }
		%in_backup = ();
	}
}

# restic writes U+FFFD in the place of a byte that is no UTF-8, so the real name is unknown.
sub live {
	my $path = shift;
	return "unknown" if $path =~ /\xef\xbf\xbd/;
	my ($size, $modified) = (stat $path)[7, 9];
	defined $size ? "$size:$modified" : $! == 2 || $! == 20 ? "gone" : "unknown";
}

my %live = map { $_ => live($real_path{$_}) } keys %files;
my %rank = map { $_ => $live{$_} eq "gone" ? 0 : keys %{$files{$_}} > 1 ? 1 : 2 } keys %files;
my @keys = sort { $rank{$a} <=> $rank{$b} or substr($a, 1) cmp substr($b, 1) } keys %files;
for my $key (splice @keys, 0, $most) {
	print "file=", unpack("H*", substr $key, 1), " ", substr($key, 0, 1), " $live{$key}\n";
	print "version=$_$files{$key}{$_}\n" for sort keys %{$files{$key}};
}
print "more=yes\n" if $has_more or @keys;
print "done=yes\n";
