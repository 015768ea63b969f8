# Makes sure that the host has both images of each argument image="TAG OLD NEW", and prints "pulled=DIGEST ID" and their facts.
# It moves no tag of a stack. Each image gets a tag with the name of the run, so that `docker image prune` leaves it alone.
my ($run) = arguments("run");
my @fetched;

# give_up frees the space that this program has taken.
sub give_up { output_of("docker", "rmi", @fetched) if @fetched; exit 1 }

my @ids;
for (arguments("image")) {
  my ($tag, @digests) = split;
  my $repository = repository_of($tag);

  for my $digest (@digests[0, 1]) {
    my $kept = "$repository:alsbot-$run-" . substr $digest, 7, 12;
    my $id = image_with($tag, $digest);
    unless ($id) {
      # The signal says that a disk is nearly full. Docker ends a pull when its connection is closed.
      eval {
        local $SIG{USR1} = sub { die };
        defined ask_registry($tag, "POST", "/images/create?fromImage=$repository&tag=$digest");
      } or give_up();
      $id = image_with($tag, $digest) // give_up();
      push @fetched, $kept;
    }

    output_of("docker", "tag", $id, $kept);
    $? and give_up();
    fact "pulled", $digest, $id;
    push @ids, $id;
  }
}
print_image($_) for images(@ids);
