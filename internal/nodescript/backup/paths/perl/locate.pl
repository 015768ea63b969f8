# Finds one file or folder in the output of `tar -tv --quoting-style=c`, without keeping that list in memory.
# It prints the state, and writes the names that tar has to unpack into the directory $out. file.sh describes the other arguments.
my ($out, $listed, $live, $nth, $paths, $rest, $pattern) = @ARGV;
my %escapes = (a => "\a", b => "\b", f => "\f", n => "\n", r => "\r", t => "\t", v => "\013");
my $quoted = qr/"((?:[^"\\]++|\\.)*+)"/;
# Each ~ of the pattern stands for quotation marks, which a command loses when it is typed.
$pattern =~ s/~/(?:["']|\\xe2\\x80[\\x98-\\x9f])*/g;
my $wanted = $rest eq "" ? qr/^()/ : qr{^($pattern)(?:/|\z)};

sub unquoted { $_[0] =~ s/\\([0-7]{3}|.)/length $1 > 1 ? chr oct $1 : exists $escapes{$1} ? $escapes{$1} : $1/ger }
sub joined { join "/", grep { $_ ne "" } @_ }
sub finish { print map "$_\n", @_; exit }
sub save { my $file; open $file, ">", "$out/$_[0]" and print $file $_[1] and close $file or die "$_[0]: $!\n" }

# below(NAME, FOLDER) returns what follows the folder in the name, or undef.
sub below {
	my ($name, $folder) = @_;
	$folder eq "" ? $name : $name eq $folder ? "" : rindex($name, "$folder/", 0) == 0 ? substr $name, length($folder) + 1 : undef;
}

# A base is a name under which the archive may have the listed path. see notes what a member means for a base.
sub see {
	my ($base, $type, $size, $name, $target) = @_;
	$base->{journals}{$1} = 1 if $size and $name =~ /(.*)-(?:wal|journal)\z/s;
	defined(my $own = below($name, $base->{name})) or return;
	$base->{exists} = 1 if $own eq "" and $type ne "l";
	$base->{link} = [$own, $target] if $type eq "l" and $own ne "" and defined below($rest, $own);
	my ($spelling) = $own =~ $wanted or return;
	my $hit = $base->{hits}{$spelling} ||= {};
	$hit->{files}++ if $type ne "d";
	$hit->{is_file} = 1 if $type ne "d" and $own eq $spelling;
	$hit->{bytes} += $size + 4096;
	# Of a file with several hard links, only the first name in the archive has the data.
	$hit->{needs}{$target} = 1 if $type eq "h" and not defined below($target, joined($base->{name}, $spelling));
}

# If a listed path is a link, the archive has what that led to on its night. The paths follow each other in their order, so the nth
# top folder is the nth path, provided that each path has one. The copies of SQLite databases come before all folders.
my ($literal, $present) = map +{name => substr $_, 1}, $listed, $live;
my @bases = ($literal, $listed eq $live ? () : $present);
my ($top, $tops, $counted, @early);
while (<STDIN>) {
	my ($type, $size, $name, $target) = /^(.)\S+ +\S+ +(\d+)[^"]*$quoted(?:[^"]*$quoted)?/o or die "the list of files is unreadable\n";
	my @member = ($type, $size, unquoted($name) =~ s{^\./\z|/\z}{}r, unquoted($target));
	if ($type eq "d" and not($tops and defined below($member[2], $top))) {
		$top = $member[2];
		if (++$tops == $nth and $top ne $literal->{name}) {
			push @bases, $counted = {name => $top};
			see($counted, @$_) for @early;
		}
	}
	push @early, \@member unless $tops;
	see($_, @member) for @bases;
}

my ($base) = grep { $_ and $_->{exists} } $literal, ($tops == $paths ? $counted : ()), $present or finish("state=elsewhere");
finish("state=link", "link=" . unpack("H*", $base->{link}[0]), "target=" . unpack("H*", $base->{link}[1])) if $base->{link};
my @spellings = $base->{hits}{$rest} ? $rest : keys %{$base->{hits}} or finish("state=absent");
finish("state=ambiguous") if @spellings > 1;
my $hit = $base->{hits}{$spellings[0]};
# A SQLite database that was archived as it stood has its newest rows in the journal.
finish("state=ambiguous", "journal=yes") if $hit->{is_file} and $base->{journals}{joined($base->{name}, $spellings[0])};
finish("state=empty") unless $hit->{files};

# The folders above the file are unpacked too, so that they can come back with their owners.
my @parts = split "/", $spellings[0];
my @folders = grep { $_ ne "" } map { joined($base->{name}, @parts[0 .. $_ - 1]) } 0 .. $#parts;
save("others", join "", map "$_\0", @folders, keys %{$hit->{needs}});
save("member", joined($base->{name}, @parts));
save("rest", $spellings[0]);
save("bytes", $hit->{bytes});
finish("state=listed");
