#: name alsbot-registry
#: as root
# Asks the registries which digests some tags have. ask.pl describes the arguments.
# shellcheck disable=SC2046 # The files' texts come in quotes.
cd / || exit
LC_ALL=C exec perl -e $(cat stacks/perl/json.pl) -e $(cat stacks/perl/docker.pl) -e $(cat stacks/perl/registry.pl) \
	-e $(cat stacks/perl/ask.pl) -- "$@"
