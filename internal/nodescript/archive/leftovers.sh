#: name alsbot-prune
# Removes the files that failed steps have left, and prints the state of each.
. archive/parts/mount_of.sh
n=0
for file; do
	state=missing
	searched "$file" || state=stuck
	if [ -f "$file" ] && [ ! -L "$file" ]; then
		state=stuck
		! rm -f -- "$file" || state=removed
	fi
	printf 'f%s=%s\n' "$n" "$state"
	n=$((n + 1))
done
