# stack_paths returns the folders and files of the stacks in the lines of docker.sh. It prints "stackfile=STACK ROLE PATH" for each file.
# The role is compose, env or further. With $reads set, it also finds the files that a Compose file names, and prints none of their text.
sub stack_paths {
  my ($reads, @lines) = @_;
  my (@paths, %is_known);
  my $absolute = sub {
    my ($name, $folder) = @_;
    my $path = $name =~ m{^/} ? $name : "$folder/$name";
    1 while $path =~ s{/\.?/}{/} or $path =~ s{/[^/]+(?<!/\.\.)/\.\./}{/};
    $path;
  };
  for (@lines) {
    my ($stack, @labels) = /^stack=(\S+) \S* False (\S*) (\S*) (\S*)/ or next;
    my ($folder, $files, $env_files) = map decoded($_), @labels;
    $folder =~ m{^/} or next;
    push @paths, $folder;
    my @waiting = ((map [compose => $_], split /,/, $files), (map [env => $_], split /,/, $env_files), [further => ".env"]);
    while (my $file = shift @waiting) {
      my ($role, $path) = ($file->[0], $absolute->($file->[1], $folder));
      next if $is_known{$stack, $path}++;
      push @paths, $path;
      print "stackfile=$stack $role ", encoded($path), "\n";
      my ($real, $is_share) = resolve($path);
      next unless $reads and $path =~ /\.ya?ml\z/ and !$is_share and -f ".$real" and -s _ < 1 << 20;
      for my $name (references(lines_of(".$real"))) {
        my $named = $absolute->($name, $role eq "compose" ? $folder : $path =~ s{/[^/]*\z}{}r);
        ($real, $is_share) = resolve($named);
        push @waiting, [further => $named] if !$is_share and -f ".$real";
      }
    }
  }
  @paths;
}

# references returns the words below the keys env_file, include and extends. Those that name no file are dropped later.
sub references {
  my ($depth, @words);
  for (@_) {
    s/(^|\s)#.*//;
    /\S/ or next;
    my $indent = length((/^(\s*-?)/)[0]);
    undef $depth if defined $depth and $indent <= $depth;
    $depth = $indent if s/^\s*(?:env_file|include|extends)\s*://;
    push @words, map s/^["']|["']$//gr, /("[^"]*"|'[^']*'|[^\s,\[\]{}]+)/g if defined $depth;
  }
  @words;
}
