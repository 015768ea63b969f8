# service_directories returns the directories in /opt, /home and /var/lib in which a service of systemd works or writes.
# It prints "service=UNIT PATH" for each, and reads only the first few processes of each service.
sub service_directories {
  my (%processes, %found);
  opendir my $all, "./proc" or return;
  for my $pid (sort { $a <=> $b } grep /^\d+$/, readdir $all) {
    my ($unit) = map m{:/system\.slice/(?:[^/]+\.slice/)*([^/]+)\.service(?:/|\z)}, lines_of("./proc/$pid/cgroup") or next;
    # These services run the commands of people, or containers.
    next if $unit =~ /^(ssh|cron|atd|docker|containerd|snap\.|lx[cd]|incus|run-|systemd-)|getty/ or ++$processes{$unit} > 5;
    my @paths = readlink("./proc/$pid/cwd") // ();
    push @paths, map { /(?:^|\0)STATE_DIRECTORY=([^\0]*)/ ? split /:/, $1 : () } lines_of("./proc/$pid/environ");
    if (opendir my $files, "./proc/$pid/fd") {
      for (1 .. 200) {
        my $file = "./proc/$pid/fd/" . (readdir($files) // last);
        push @paths, (readlink($file) // next) =~ s{/[^/]*\z}{}r if ((lstat $file)[2] // 0) & 0200;
      }
    }
    m{^(/opt/[^/]+|/var/lib/(?:private/)?[^/]+|/home/[^/]+(?:/[^/.][^/]*|\z))} and !/ \(deleted\)\z/ and $found{$1} //= $unit for @paths;
  }
  print "service=", encoded($found{$_}), " ", encoded($_), "\n" for sort keys %found;
  keys %found;
}
