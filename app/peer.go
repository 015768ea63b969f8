package app

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net"
	"net/http"
	"os"
	"os/user"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"alsbot/internal/runs"
)

// peerKey is the key under which a request's context contains the name of the person at the other end of the socket.
type peerKey struct{}

// withPeer adds the name of the person at the other end of a Unix socket to ctx. For other connections, it returns ctx unchanged.
func withPeer(ctx context.Context, c net.Conn) context.Context {
	unixConn, ok := c.(*net.UnixConn)
	if !ok {
		return ctx
	}

	raw, err := unixConn.SyscallConn()
	if err != nil {
		return ctx
	}

	name := runs.UnknownAccount
	_ = raw.Control(func(fd uintptr) {
		cred, err := unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
		if err == nil {
			name = account("/proc", cred.Pid, cred.Uid)
		}
	})

	return context.WithValue(ctx, peerKey{}, name)
}

// account returns the name of the person behind a process. That is the login user, whom sudo and su don't change. Without a login,
// as in a service, it is the process's own user. If the login can't be read, it is runs.UnknownAccount, because the process's user
// may be root for anyone.
func account(procDir string, pid int32, uid uint32) string {
	login, err := loginUID(procDir, pid, uid)
	switch {
	case errors.Is(err, errNoAudit):
		return userName(int(uid))
	case err != nil:
		return runs.UnknownAccount
	case login == noLogin:
		return userName(int(uid))
	}
	return userName(int(login))
}

// OwnAccount returns the name under which a bot on this host knows the person
// who runs this process.
func OwnAccount() string {
	return account("/proc", int32(os.Getpid()), uint32(os.Geteuid()))
}

// noLogin is the kernel's login UID of a process that belongs to no login.
const noLogin = math.MaxUint32

// errNoAudit reports a kernel that keeps no login UIDs.
var errNoAudit = errors.New("this kernel keeps no login UIDs")

// loginUID reads the login UID of a process that belongs to the user uid. procDir is where procfs is mounted.
func loginUID(procDir string, pid int32, uid uint32) (uint32, error) {
	if _, err := os.Stat(procDir + "/self/loginuid"); errors.Is(err, fs.ErrNotExist) {
		return 0, errNoAudit
	}

	dir := fmt.Sprintf("%s/%d", procDir, pid)
	text, err := os.ReadFile(dir + "/loginuid")
	if err != nil {
		return 0, err
	}

	// The process may have ended, and its ID may have been reused. At least the user must still be the same.
	info, err := os.Stat(dir)
	if err != nil {
		return 0, err
	}
	if stat, ok := info.Sys().(*syscall.Stat_t); !ok || stat.Uid != uid {
		return 0, fmt.Errorf("process %d is not user %d's", pid, uid)
	}

	n, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 32)
	return uint32(n), err
}

// userName returns the name of a user of this host, or "uid N" if the user has no name.
func userName(uid int) string {
	if u, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		return u.Username
	}
	return "uid " + strconv.Itoa(uid)
}

// peer returns the person who sent a request over the socket.
func peer(r *http.Request) runs.Principal {
	name, _ := r.Context().Value(peerKey{}).(string)
	return runs.Principal{Source: runs.FromLocal, ID: name}
}
