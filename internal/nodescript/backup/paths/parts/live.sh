# The functions that find running database servers whose files tar would read. Such a copy mixes several moments.
# shellcheck disable=SC2154,SC2016 # The files before this one set the variables, and perl gets its program in quotes.

# This program of root's prints "KIND PID DEVICE:INODE" for each running server and its data directory. The inode is the same inside
# and outside a container. It is "unknown" if even root may not inspect the process.
server_finder='
	my %kinds = qw(postgres postgresql postmaster postgresql mariadbd mariadb mysqld mysql mongod mongodb);
	for my $process (glob "/proc/[0-9]*") {
		open my $comm, "<", "$process/comm" or next;
		my $kind = $kinds{<$comm> =~ s/\n//r} or next;
		my $data = "$process/cwd";
		my $is_hidden = !stat($data) && $!{EACCES};
		if ($kind eq "mongodb") {
			# MongoDB has a second lock file in a temporary directory below its data.
			my ($top) = sort map { readlink($_) =~ m{(.*)/WiredTiger\.lock$} } glob "$process/fd/*";
			$data = "$process/root$top";
		}
		next unless $is_hidden or grep { -e "$data/$_" } qw(postmaster.pid ibdata1 mysql.ibd aria_log_control WiredTiger.lock);
		my $inode = $is_hidden ? "unknown" : join ":", (stat $data)[0, 1];
		print "$kind ", $process =~ s{.*/}{}r, " $inode\n" unless $seen{$kind, $inode}++;
	}'

# This program of root's reads directories with files of databases, and prints "KIND PID DIRECTORY" for the servers that they belong to.
# Its argument is the output of server_finder. A server that can't be inspected may own any directory with its lock file.
server_matcher='
	my %locks = qw(postgresql postmaster.pid mariadb ibdata1 mysql ibdata1 mongodb WiredTiger.lock);
	my @servers = map { [split] } split /\n/, shift;
	$/ = "\0";
	while (my $path = <STDIN>) {
		for (chomp $path; $path and !$seen{$path}++; $path =~ s{/[^/]*$}{}) {
			my $inode = join ":", (stat $path)[0, 1];
			my ($owner) = grep { $$_[2] eq $inode or $$_[2] eq "unknown" and -e "$path/$locks{$$_[0]}" } @servers;
			print "@$owner[0, 1] ", $path =~ tr/\x00-\x1f/?/r, "\n" if $owner;
		}
	}'

# container_of PID prints the name of a process's container, or else its ID. It doesn't wake a Docker that is stopped.
container_of() {
	id=$(as root grep -Eo '[0-9a-f]{64}' "/proc/$1/cgroup" | tail -n 1)
	[ -n "$id" ] && ! grep -q "$id" /proc/self/cgroup || return
	{ [ ! -e /run/docker.pid ] || as root timeout 10 docker ps --filter "id=$id" --format '{{.Names}}'; } | grep . || printf '%.12s\n' "$id"
}

# reach KIND PID DIRECTORY prints how a server can be dumped: "source:SERVER", "container:NAME" or "other:".
reach() {
	if container=$(container_of "$2"); then echo "container:$container" && return; fi
	case $1 in
	postgresql)
		as root pg_lsclusters -h | while read -r version cluster _ _ _ data _; do
			! as root test "$data" -ef "$3" </dev/null || echo "source:$version/$cluster"
		done
		;;
	mariadb | mysql)
		# If the login is refused, the source will say how to allow it.
		shell=$(command -v mariadb || command -v mysql) &&
			{ ! data=$(as root "$shell" --protocol=socket -NBre 'select @@datadir') || as root test "$data" -ef "$3"; } && echo source:
		;;
	esac | grep -m 1 . || echo other:
}

# live_servers prints "live=KIND REACH DIRECTORY" for each running server that has files in the archive.
# It goes by the files of the data, because a pattern such as *.pid may exclude the lock file.
live_servers() {
	running=$(as root perl -e "$server_finder") || say note 'unsurveyed perl'
	[ -n "$running" ] || return 0
	walk '(' -name PG_VERSION -o -name ibdata1 -o -name '*.ibd' -o -name '*.M[AY]D' -o -name '*.wt' ')' -printf '%h\0' <"$temp/paths" |
		as root perl -e "$server_matcher" "$running" >"$temp/live" || say note 'unsurveyed perl'
	while read -r product pid directory; do
		say live "$product $(reach "$product" "$pid" "$directory" </dev/null 2>/dev/null) $directory"
	done <"$temp/live"
}
