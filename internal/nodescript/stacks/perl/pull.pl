# Makes sure that the host has both images of each argument image="TAG OLD NEW", and prints "pulled=DIGEST ID" and their facts.
# It moves no tag of a stack. Each image gets a tag with the name of the run.
my (@ids, @fetched);

# give_up frees the space that this program has taken.
sub give_up { output_of("docker", "rmi", @fetched) if @fetched; exit 1 }

# platform_of returns the parameter of a pull that keeps the architecture of an image. Docker's own architecture needs none.
sub platform_of {
  my ($image) = inspect("image", $_[0] // return "") or return "";
  return "" if $image->{Architecture} eq from_json((request("GET", "/version"))[1])->{Arch};
  "&platform=" . join "/", grep $_, @$image{qw(Os Architecture Variant)};
}

# leases returns the temporary leases of containerd. With its store, a pull that is ended keeps its lease and its data for a day.
sub leases { output_of(qw(ctr -n moby leases ls)) =~ m{^(\S+) .*containerd\.io/gc\.expire}mg }

# fetch pulls one digest. The signal says that a disk is nearly full. Docker ends a pull when its connection is closed.
sub fetch {
  my ($tag, $digest, $platform) = @_;
  my %is_earlier = map { $_ => 1 } leases();
  my $is_pulled = eval {
    local $SIG{USR1} = sub { die };
    defined ask_registry($tag, "POST", "/images/create?fromImage=" . repository_of($tag) . "&tag=$digest$platform");
  };

  unless ($is_pulled) {
    output_of(qw(ctr -n moby leases rm --sync), $_) for grep !$is_earlier{$_}, leases();
    give_up();
  }

  push @fetched, kept_name($tag, $digest);
  image_with($tag, $digest) // give_up();
}

for (arguments("image")) {
  my ($tag, $old, $new) = split;
  for my $digest ($old, $new) {
    my $id = image_with($tag, $digest) // fetch($tag, $digest, platform_of(image_with($tag, $old)));
    output_of("docker", "tag", $id, kept_name($tag, $digest));
    $? and give_up();

    fact "pulled", $digest, $id;
    push @ids, $id;
  }
}
print_image($_) for inspect("image", @ids);
