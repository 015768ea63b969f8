# This line marks where a script's output begins, because a login shell may print before the script does.
echo alsbot-recover-begins
