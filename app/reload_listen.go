package app

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/prometheus/procfs"

	"alsbot/internal/config"
)

// port is an address that alsbot listens on, and its key in the config.
type port struct{ key, addr string }

// portsOf returns the TCP addresses that alsbot listens on with a config. cfg may be nil.
func portsOf(cfg *config.Config) (ports []port) {
	if cfg == nil {
		return nil
	}
	if cfg.Admin.Listen != "" {
		ports = append(ports, port{"admin.listen", cfg.Admin.Listen})
	}
	if cfg.Slack.Mode == "http" {
		ports = append(ports, port{"http.listen", cfg.HTTP.Listen})
	}
	return ports
}

// checkPorts checks that alsbot could listen on all addresses of the new config, once this process has closed its own listeners.
// The error names every address that fails.
func (s restart) checkPorts(ctx context.Context) error {
	var errs []error
	fail := func(p port, err error) {
		errs = append(errs, fmt.Errorf("%s: alsbot can't listen on %s: %w", p.key, p.addr, err))
	}

	var earlier []*net.TCPAddr
	for _, p := range portsOf(s.next) {
		addr, err := net.ResolveTCPAddr("tcp", p.addr)
		if err != nil {
			fail(p, fmt.Errorf("%w: write an IP address of this host", err))
			continue
		}

		if err := s.checkPort(ctx, p, addr, earlier); err != nil {
			fail(p, err)
		}
		earlier = append(earlier, addr)
	}
	return errors.Join(errs...)
}

// checkPort checks that alsbot, after a restart with the new config, could listen on p, which resolves to addr. earlier contains the
// addresses of that config that are opened first. That can only be admin.listen.
func (s restart) checkPort(ctx context.Context, p port, addr *net.TCPAddr, earlier []*net.TCPAddr) error {
	for _, other := range earlier {
		if overlaps(addr, other) {
			return errors.New("admin.listen has that port too: give each its own")
		}
	}

	isListening := slices.ContainsFunc(portsOf(s.running), func(open port) bool { return open.addr == p.addr })
	if !isListening {
		return tryPort(ctx, addr)
	}
	if addr.IP.IsUnspecified() {
		return nil
	}

	// This process has the port, but the host may have lost the IP address. Any free port can test that.
	return tryPort(ctx, &net.TCPAddr{IP: addr.IP, Zone: addr.Zone})
}

// overlaps reports whether two listeners exclude each other.
func overlaps(a, b *net.TCPAddr) bool {
	if a.Port == 0 || a.Port != b.Port {
		return false
	}
	isWildcard := func(ip net.IP) bool { return ip == nil || ip.IsUnspecified() }
	return isWildcard(a.IP) || isWildcard(b.IP) || a.IP.Equal(b.IP)
}

// tryPort listens on an address for a moment. If that fails, the error says what to do.
func tryPort(ctx context.Context, addr *net.TCPAddr) error {
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", addr.String())
	switch {
	case err == nil:
		return l.Close()
	case errors.Is(err, syscall.EADDRINUSE) && onlyOwnListeners(addr):
		return nil
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("another program has that port. Choose another port, or stop that program; `ss -ltnp sport = %d` shows it", addr.Port)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return errors.New("this host has no such address. Write one of its own, such as 127.0.0.1")
	case errors.Is(err, os.ErrPermission):
		return errors.New("its user may not open that port. Choose one above 1023")
	}

	return err
}

// tcpListen is the state of a listening socket in /proc/net/tcp.
const tcpListen = 0x0A

// onlyOwnListeners reports whether all listeners that conflict with an address belong to this process, as when
// 127.0.0.1:9464 becomes :9464. It returns false if the kernel lists no such listener.
func onlyOwnListeners(addr *net.TCPAddr) bool {
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return false
	}

	self, err := fs.Self()
	if err != nil {
		return false
	}

	ownFiles, _ := self.FileDescriptorTargets()
	// The tables are read only once for each reload, which doesn't justify a netlink library. A host without IPv6 has no second table.
	v4, _ := fs.NetTCP()  //nolint:staticcheck // deprecated in favor of netlink
	v6, _ := fs.NetTCP6() //nolint:staticcheck // deprecated in favor of netlink

	hasOwnListener := false
	for _, socket := range append(v4, v6...) {
		listening := &net.TCPAddr{IP: socket.LocalAddr, Port: int(socket.LocalPort)}
		if socket.St != tcpListen || !overlaps(addr, listening) {
			continue
		}
		if !slices.Contains(ownFiles, fmt.Sprintf("socket:[%d]", socket.Inode)) {
			return false
		}
		hasOwnListener = true
	}
	return hasOwnListener
}

// checkSocket checks that alsbot, after a restart with the new config, could create the command line's socket. It also checks that
// alsbot wouldn't take that socket away from another program.
func (s restart) checkSocket(ctx context.Context) error {
	path := s.next.Admin.Socket
	if path == "" {
		return nil
	}

	if !strings.HasPrefix(path, "@") { // An abstract socket has no file.
		if err := errors.Join(checkWritableDirectory("admin.socket", filepath.Dir(path)), checkSocketPath(path)); err != nil {
			return err
		}
	}

	if s.running != nil && samePath(s.running.Admin.Socket, path) {
		return nil
	}

	conn, err := (&net.Dialer{}).DialContext(ctx, "unix", path)
	if isNobodyListening(err) {
		return nil
	}

	if err == nil {
		_ = conn.Close() // Nothing was written.
	}
	return fmt.Errorf("admin.socket: %s belongs to another program: set another path, or stop that program", path)
}
