# Prints "latest=TAG DIGEST" for each argument tag=TAG. That costs one GET of a manifest, pulls nothing and moves no tag.
# A registry that doesn't answer is asked only once.
my %is_silent;
for my $tag (arguments("tag")) {
  my $registry = registry_of($tag);
  $is_silent{$registry} ||= !eval {
    local $SIG{ALRM} = sub { die };
    alarm 30;
    my $answer = ask_registry($tag, "GET", "/distribution/$tag/json");
    alarm 0;
    fact "latest", $tag, from_json($answer)->{Descriptor}{digest} if $answer;
    1;
  };
  fact "failed", $tag, 0, "" if $is_silent{$registry};
}
