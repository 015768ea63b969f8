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
    my $caller = caller_of($folder, (split /,/, $files)[0]);
    my @named = ((map [compose => $_], split /,/, $files), (map [env => $_], split /,/, $env_files));
    my @waiting = ((map [$_->[0], $absolute->($_->[1], $caller)], @named), [further => "$folder/.env"]);
    my $home = (getpwuid((stat ".$folder")[4] // 0))[7];
    while (my $file = shift @waiting) {
      my ($role, $path) = ($file->[0], $absolute->($file->[1], $folder));
      next if $is_known{$stack, $path}++;
      push @paths, $path;
      print "stackfile=$stack $role ", encoded($path), "\n";
      my ($real, $is_share) = resolve($path);
      next unless $reads and $path =~ /\.ya?ml\z/ and !$is_share and -f ".$real" and -s _ < 1 << 20;
      # An included file has a .env of its own.
      my $base = $role eq "compose" ? $folder : $path =~ s{/[^/]*\z}{}r;
      for my $name (".env", references(lines_of(".$real"))) {
        my $named = $absolute->($name =~ s{^(~|\$HOME|\$\{HOME\})/}{$home/}r =~ s{^(\$PWD|\$\{PWD\})/}{$folder/}r, $base);
        ($real, $is_share) = resolve($named);
        push @waiting, [further => $named] if !$is_share and -f ".$real";
      }
    }
  }
  @paths;
}

# caller_of returns the directory from which the names in a stack's labels start. Compose 1 writes them as they were typed, and takes
# the folder of the first file for the stack's.
sub caller_of {
  my ($folder, $first_file) = @_;
  my ($below) = ($first_file // "") =~ m{^(?:\./)?([^/].*)/[^/]*\z} or return $folder;
  $folder =~ m{^(.*)/\Q$below\E\z} ? $1 || "/" : $folder;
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
    push @words, map s/^["']|["']$//gr, /("[^"]*"|'[^']*'|(?:\$\{\w+\}|[^\s,\[\]{}])+)/g if defined $depth;
  }
  @words;
}
