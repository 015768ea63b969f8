# The functions that read one stack. The arguments are stack=NAME, and compose=WORD for each word of the stack's command.
my ($stack) = arguments("stack");
# If somebody has edited the stack's name in its files, `up` would start a second stack.
my @compose = (arguments("compose"), "-p", $stack);
my @containers = containers_of("project=$stack");

my $config_text = output_of(@compose, "config", "--format", "json");
my $is_refused = $?;
my $config = from_json($config_text);

# fingerprint returns a number above 0 that changes with the stack's config and with its containers. It gives no secret away.
# The lines are sorted, because some lists of the config come in any order.
sub fingerprint {
  my @lines = (map($_->{Id}, @containers), sort map s/,\z//r, split /\n/, $config_text);
  1 + (output_with(join("\n", @lines), "cksum") =~ /^(\d+)/)[0];
}
