#: name alsbot-stack-switch
#: as root
# Recreates the services of a stack that get another image. compose.pl and switch.pl describe the arguments.
# shellcheck disable=SC2046 # The files' texts come in quotes.
for fingerprint; do :; done
[ "$fingerprint" != 0 ] || { echo skipped=withheld && exit; }

cd / || exit
LC_ALL=C exec perl -e $(cat stacks/perl/json.pl) -e $(cat stacks/perl/docker.pl) -e $(cat stacks/perl/compose.pl) \
	-e $(cat stacks/perl/switch.pl) -- "$@"
