package hostbed

import "sync"

// The locks of dpkg and of apt's lists, for HoldLock.
const (
	DpkgLock  = "/var/lib/dpkg/lock-frontend"
	ListsLock = "/var/lib/apt/lists/lock"
)

// HoldLock has a process with the name "unattended-upgr" take a lock in the way that apt does, until release is called.
func (n *Node) HoldLock(path string) (release func()) {
	n.bed.t.Helper()
	const holder = `use Fcntl; $0 = "unattended-upgr"; open(my $lock, ">>", $ARGV[0]) or die $!;
		my $whole = pack("s x62", F_WRLCK); fcntl($lock, F_SETLKW, $whole) or die $!;
		print $$; close STDOUT; close STDERR; sleep`
	pid := n.Run(`perl -e "$1" "$2" &`+"\n"+`until grep -q " $! " /proc/locks; do kill -0 $!; sleep 0.01; done`, holder, path)
	return func() { n.Run(`kill "$1"; while kill -0 "$1" 2>/dev/null; do sleep 0.01; done`, pid) }
}

// InterruptDpkg kills dpkg while it configures the package "interrupted". The repair is dpkg --configure -a.
func (n *Node) InterruptDpkg() {
	n.bed.t.Helper()
	n.upload(Package{Name: "interrupted", Version: "1", Postinst: `[ -e /var/interrupted ] || { : >/var/interrupted; kill -9 $PPID; }`})
	n.Run(`dpkg -i /tmp/debs/* || true; rm -r /tmp/debs; test -e /var/lib/dpkg/updates/0000`)
}

// FillBoot leaves no space in /boot, until free is called.
func (n *Node) FillBoot() (free func()) {
	n.bed.t.Helper()
	n.Run(`mount -o remount,size=1m /boot; cat /dev/zero >/boot/filling 2>/dev/null || true`)
	return func() { n.Run(`rm /boot/filling; mount -o remount,size=1g /boot`) }
}

// SlowPostinst is a Postinst that makes the file PostinstBegan, and then waits until the node has the file PostinstMayEnd.
const (
	SlowPostinst   = ": >" + PostinstBegan + "; until [ -e " + PostinstMayEnd + " ]; do sleep 0.1; done"
	PostinstBegan  = "/var/postinst-began"
	PostinstMayEnd = "/var/postinst-may-end"
)

// StayDown keeps the node from returning after its next shutdown, until powerOn is called.
func (n *Node) StayDown() (powerOn func()) {
	mayBoot := make(chan struct{})
	n.mu.Lock()
	defer n.mu.Unlock()
	n.mayBoot = mayBoot
	return sync.OnceFunc(func() { close(mayBoot) })
}

// ChangeKeyAtBoot gives the node a new host key at its next boot.
func (n *Node) ChangeKeyAtBoot() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.wantsKey = true
}

// RemoveApt turns the node into a system that has neither apt nor dpkg.
func (n *Node) RemoveApt() {
	n.bed.t.Helper()
	n.Run(`rm -f /usr/bin/apt /usr/bin/apt-* /usr/bin/dpkg /usr/bin/dpkg-*`)
	n.Write("/etc/os-release", "PRETTY_NAME=\"Rocky Linux 9.4\"\nID=rocky\nVERSION_ID=\"9.4\"\n")
}

// EndRelease makes the node say that it is Ubuntu 12.04, whose support has ended.
func (n *Node) EndRelease() {
	n.bed.t.Helper()
	n.Write("/etc/os-release", "PRETTY_NAME=\"Ubuntu precise (12.04.5 LTS)\"\nID=ubuntu\nVERSION_ID=\"12.04\"\n")
	n.Write("/etc/lsb-release", "DISTRIB_ID=Ubuntu\nDISTRIB_RELEASE=12.04\nDISTRIB_CODENAME=precise\n")
}
