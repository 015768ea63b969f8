#: name alsbot-stack-compare
#: as root
# Compares a stack's files with its containers. compose.pl describes the arguments.
# shellcheck disable=SC2046 # The files' texts come in quotes.
cd / || exit
LC_ALL=C exec perl -e $(cat stacks/perl/json.pl) -e $(cat stacks/perl/docker.pl) -e $(cat stacks/perl/compose.pl) \
	-e $(cat stacks/perl/compare.pl) -- "$@"
