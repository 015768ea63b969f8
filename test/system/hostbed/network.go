package hostbed

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"runtime"

	"golang.org/x/sys/unix"

	"alsbot/sim/loopback"
)

// connect carries connections into the node's own network to its sshd, and out of it to the repository.
// Each of them has the same address on both sides. Where nobody listens on the other side, the connection is reset.
func (n *Node) connect() {
	t := n.bed.t
	t.Helper()
	network := n.disk.handles["net"]
	outside, err := loopback.Listen(loopback.Host() + ":0")
	must(t, err)
	t.Cleanup(func() { _ = outside.Close() })
	n.Address = outside.Addr().String()
	go carry(outside, func() (net.Conn, error) {
		return within(network, func() (net.Conn, error) { return dial(n.Address) })
	})

	n.Forward(n.bed.address, func() string { return n.bed.address })
}

// Forward lets a node with systemd reach one address of the test, such as another node's sshd.
// It carries each connection to the loopback address inside to the address that outside returns at that moment.
func (n *Node) Forward(inside string, outside func() string) {
	n.bed.t.Helper()
	n.carryFrom(inside, func() (net.Conn, error) { return dial(outside()) })
}

// Link is Forward to an address inside another node.
func (n *Node) Link(inside string, other *Node, there string) {
	n.bed.t.Helper()
	n.carryFrom(inside, func() (net.Conn, error) {
		return within(other.disk.handles["net"], func() (net.Conn, error) { return dial(there) })
	})
}

func (n *Node) carryFrom(inside string, connect func() (net.Conn, error)) {
	t := n.bed.t
	t.Helper()
	listener, err := within(n.disk.handles["net"], func() (net.Listener, error) {
		return new(net.ListenConfig).Listen(context.Background(), "tcp", inside)
	})
	must(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go carry(listener, connect)
}

func dial(address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(context.Background(), "tcp", address)
}

// within opens a socket in another network namespace.
// Its thread comes back, since the end of a thread would kill the programs that it has started with Pdeathsig.
func within[Socket any](network *os.File, open func() (Socket, error)) (none Socket, err error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	home, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return none, err
	}
	defer func() { _ = home.Close() }()
	if err := enter(network); err != nil {
		return none, err
	}
	socket, err := open()
	if err := enter(home); err != nil {
		panic("a thread can't leave the network of a node: " + err.Error())
	}
	return socket, err
}

// enter moves this thread to a network namespace. It fails if the handle has been closed.
func enter(network *os.File) error {
	handle, err := network.SyscallConn()
	if err != nil {
		return err
	}
	var refused error
	err = handle.Control(func(fd uintptr) { refused = unix.Setns(int(fd), unix.CLONE_NEWNET) })
	return errors.Join(err, refused)
}

// carry joins each connection of a listener with a new one, until the listener is closed.
func carry(listener net.Listener, open func() (net.Conn, error)) {
	for {
		near, err := listener.Accept()
		if err != nil {
			return
		}
		go join(near, open)
	}
}

func join(near net.Conn, open func() (net.Conn, error)) {
	defer func() { _ = near.Close() }()
	far, err := open()
	if err != nil {
		if tcp, ok := near.(*net.TCPConn); ok {
			_ = tcp.SetLinger(0) // This turns the close into a reset.
		}
		return
	}
	go func() {
		_, _ = io.Copy(far, near) // Every end of one side is the end of both.
		_ = far.Close()
	}()
	_, _ = io.Copy(near, far)
}
