#: name alsbot-stack-start
#: as root
# Finds out how a stack was started. The arguments are the lines that start.pl reads, each with two dashes before it.
# shellcheck disable=SC2046 # The files' texts come in quotes.
cd / || exit
printf '%s\n' "$@" | sed 's/^--//' | LC_ALL=C perl -e $(cat backup/perl/walk.pl) -e $(cat backup/paths/perl/start.pl)
