# The functions that read one stack. The arguments are stack=NAME, and compose=WORD for each word of the stack's command.
my @compose = arguments("compose");
my @ids = containers_of("project=" . (arguments("stack"))[0]);

my $config = output_of(@compose, "config", "--format", "json");
my $is_refused = $?;

# fingerprint returns a number above 0 that changes with the stack's config and with its containers. It gives no secret away.
sub fingerprint { 1 + (output_with(join("\n", @ids, sort map s/,\z//r, split /\n/, $config), "cksum") =~ /^(\d+)/)[0] }
