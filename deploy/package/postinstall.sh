#!/bin/sh
# dpkg calls it with `configure` and the version before, rpm with the number of
# versions that are installed now.
set -e
case "$1 $2" in
"configure " | "1 ") echo "alsbot is installed. To try it, run 'alsbot demo'. To set it up, read /usr/share/doc/alsbot/README.md" ;;
esac
if [ -d /run/systemd/system ]; then
	systemctl daemon-reload
	# The new version attaches to the commands that run on nodes. If it doesn't
	# start, systemctl says why; the package is installed all the same.
	systemctl try-restart alsbot.service || true
fi
