#!/bin/sh
# dpkg calls it with `configure` and the version before, or with `abort-…`. rpm
# calls it with the number of versions that are installed now.
set -e
case "$1 $2" in
"configure " | "1 ")
	echo "alsbot is installed. To try it, run 'alsbot demo' and follow /usr/share/doc/alsbot/docs/tutorial.md."
	echo "To set it up for servers that you reach with ssh, run 'alsbot setup HOST...' as yourself, without sudo."
	echo "For this machine alone, run 'alsbot setup localhost'."
	;;
esac
control=systemctl
case "$1" in
configure | abort-*)
	control=deb-systemd-invoke # heeds policy-rc.d, and starts only a service that is enabled
	# Records which link `systemctl enable` makes, so that a purge removes it. It enables nothing.
	deb-systemd-helper update-state alsbot.service >/dev/null || true
	;;
esac
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
# An upgrade leaves a stopped alsbot stopped. Only what a removal has stopped is started.
action=try-restart
if [ "$1" = abort-remove ] || [ -e /run/alsbot.reinstalled ]; then
	action=start
	rm -f /run/alsbot.reinstalled
fi
# The new version attaches to the commands that run on nodes. If it doesn't
# start, systemctl says why; the package is installed all the same.
$control $action alsbot.service || true
