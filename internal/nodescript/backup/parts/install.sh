# install_package PROBLEM PACKAGE installs a package with apt. It refreshes the package lists only if it has to.
install_package() {
	apt_get install --no-install-recommends --no-remove "$2" >/dev/null 2>&1 && return
	apt_get update >/dev/null 2>&1
	must "$1" apt_get install --no-install-recommends --no-remove "$2"
}
apt_get() { as root env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get -qq -y -o DPkg::Lock::Timeout=300 "$@"; }
