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

func portsOf(cfg *config.Config) (all []port) {
	if cfg == nil {
		return nil
	}
	if cfg.Admin.Listen != "" {
		all = append(all, port{"admin.listen", cfg.Admin.Listen})
	}
	if cfg.Slack.Mode == "http" {
		all = append(all, port{"http.listen", cfg.HTTP.Listen})
	}
	return all
}

// checkPorts checks that the start could listen on all of its addresses, once this process has closed its own.
func (s restart) checkPorts(ctx context.Context) (err error) {
	var earlier []*net.TCPAddr
	for _, p := range portsOf(s.next) {
		addr, bad := net.ResolveTCPAddr("tcp", p.addr)
		switch {
		case bad != nil:
			bad = fmt.Errorf("%w: write an IP address of this host", bad)
		case slices.ContainsFunc(earlier, func(other *net.TCPAddr) bool { return overlap(addr, other) }):
			bad = errors.New("admin.listen has that port too: give each its own")
		case !slices.ContainsFunc(portsOf(s.running), func(own port) bool { return own.addr == p.addr }):
			bad = tryPort(ctx, addr)
		case !addr.IP.IsUnspecified(): // This process has the port, but the host may have lost the address.
			bad = tryPort(ctx, &net.TCPAddr{IP: addr.IP, Zone: addr.Zone})
		}

		if addr != nil {
			earlier = append(earlier, addr)
		}
		if bad != nil {
			err = errors.Join(err, fmt.Errorf("%s: alsbot can't listen on %s: %w", p.key, p.addr, bad))
		}
	}

	return err
}

// overlap reports whether two listeners exclude each other.
func overlap(a, b *net.TCPAddr) bool {
	everywhere := func(ip net.IP) bool { return ip == nil || ip.IsUnspecified() }
	return a.Port != 0 && a.Port == b.Port && (everywhere(a.IP) || everywhere(b.IP) || a.IP.Equal(b.IP))
}

// tryPort listens on an address for a moment, and says what to do if it can't.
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

// onlyOwnListeners reports whether the listeners in the way of an address are all of this process, as when
// 127.0.0.1:9464 becomes :9464. It is false if the kernel doesn't say.
func onlyOwnListeners(addr *net.TCPAddr) (own bool) {
	fs, err := procfs.NewDefaultFS()
	if err != nil {
		return false
	}

	self, err := fs.Self()
	if err != nil {
		return false
	}

	files, _ := self.FileDescriptorTargets()
	// One reading for each reload needs no netlink library. A host without IPv6 has no second table.
	v4, _ := fs.NetTCP()  //nolint:staticcheck // deprecated in favor of netlink
	v6, _ := fs.NetTCP6() //nolint:staticcheck // deprecated in favor of netlink

	for _, socket := range append(v4, v6...) {
		at := &net.TCPAddr{IP: socket.LocalAddr, Port: int(socket.LocalPort)}
		if socket.St != tcpListen || !overlap(addr, at) {
			continue
		}
		own = slices.Contains(files, fmt.Sprintf("socket:[%d]", socket.Inode))
		if !own {
			return false
		}
	}

	return own
}

// checkSocket checks that the start could make the command line's socket, and would take it from no other program.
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
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED) {
		return nil
	}

	if err == nil {
		_ = conn.Close() // nothing was written
	}
	return fmt.Errorf("admin.socket: %s belongs to another program: set another path, or stop that program", path)
}
