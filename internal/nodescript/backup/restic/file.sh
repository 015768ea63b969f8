#: name alsbot-restic-file
# Is paths/file.sh for a snapshot. It looks for one file or folder, and unpacks it. Status 3 lets the search go on with the next backup.
# shellcheck disable=SC2154,SC2046 # The parts set the variables, and the files' texts come in quotes.
. backup/parts/common.sh
. backup/paths/parts/search.sh
. backup/restic/parts/restic.sh
# The wanted path is $rest below $listed, which has led to $top on the backup's night. paths/file.sh describes the other arguments.
backup=$1 snapshot=$2 listed=$3 top=$4 rest=$5 pattern=$6 on_link=$7

open_repository
list_snapshots
is_listed "$snapshot" || { say state forgotten && exit 3; }
[ -d "$search" ] || must directory as root install -d -m 700 -o "$(id -u)" -- "$search"
try=$(mktemp -d "$search/try-XXXXXX") || fail directory
{ restic --no-lock ls -l --recursive "$snapshot" "$top" 2>"$try/errors" || echo failed; } | perl -e $(cat backup/restic/perl/listing.pl) |
	perl -e $(cat backup/paths/perl/locate.pl) "$try" "$top" "$top" 0 0 "$rest" "$pattern" >"$try/said" 2>/dev/null ||
	refuse restore "$(cat "$try/errors")"
sed -i "s/^state=link\$/state=$on_link/" "$try/said"
cat "$try/said"
! grep -qx -e state=absent -e state=empty -e state=elsewhere "$try/said" || exit 3
grep -qx state=listed "$try/said" || exit 0

need=$(cat "$try/bytes") free=$(room "$search") member=$(cat "$try/member")
[ "$need" -le "$free" ] || { say need "$need" && say free "$free" && fail room; }
must directory as root mkdir -m 700 "$try/tree"
restore_into "$try/tree" "$snapshot" "--include=/$(printf %s "$member" | sed 's/[][*?\\]/\\&/g')"
# restic exits with 0 if nothing has matched.
must unpack as root stat -- "$try/tree/$member"
{ echo "$backup" >"$try/id" && printf '%s\n' "$listed" >"$try/listed"; } || fail directory
must directory mv -T -- "$try" "$search/found"
say state found
