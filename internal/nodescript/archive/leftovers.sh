#: name alsbot-prune
# Removes the files that failed steps have left, and prints the state of each.
n=0
for file; do
	state=missing
	if [ -f "$file" ] && [ ! -L "$file" ]; then
		state=stuck
		! rm -f -- "$file" || state=removed
	fi
	printf 'f%s=%s\n' "$n" "$state"
	n=$((n + 1))
done
