package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"os/user"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/skeema/knownhosts"
	"golang.org/x/crypto/ssh"

	"alsbot/app/directread"
	"alsbot/app/setup/change"
	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/visit"
	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/text/hostform"
	"alsbot/internal/text/printed"
)

// This file makes the alsbot host one of the hosts, without any login of the person's.

// LoginHere is the account to which the service logs in on its own host. The service's own user has no shell, and no sudo.
const LoginHere = "alsbot-login"

// sudoersFile contains the rule that lets LoginHere use sudo without a password.
const sudoersFile = "/etc/sudoers.d/" + LoginHere

// sshd is the configuration of this machine's SSH server.
type sshd struct {
	settings map[string][]string
	keys     []ssh.PublicKey
}

// readSSHD reads the settings and the public host keys of this machine's SSH server. What it can't read stays empty.
func readSSHD(ctx context.Context) (s sshd) {
	s.settings = map[string][]string{}
	// Before OpenSSH 9.3, only -T prints the settings. It fails until sshd has run once.
	output, err := exec.CommandContext(ctx, "/usr/sbin/sshd", "-G").Output()
	if err != nil {
		output, _ = exec.CommandContext(ctx, "/usr/sbin/sshd", "-T").Output() // The defaults apply then.
	}

	for _, line := range printed.Lines(output) {
		key, value, _ := strings.Cut(line, " ")
		key = strings.ToLower(key)
		s.settings[key] = append(s.settings[key], value)
	}

	files := s.settings["hostkey"]
	if len(files) == 0 {
		files, _ = filepath.Glob("/etc/ssh/ssh_host_*_key") // The pattern is well-formed.
	}

	for _, file := range files {
		if key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(publicKeyIn(file))); err == nil {
			s.keys = append(s.keys, key)
		}
	}

	return s
}

// isSameMachine reports whether a target is this machine: the service trusts one of this sshd's host keys for the target.
func (s sshd) isSameMachine(t executor.Target) bool {
	trusted := executor.OwnKeys(t)
	return slices.ContainsFunc(s.keys, func(key ssh.PublicKey) bool { return slices.Contains(trusted, ssh.FingerprintSHA256(key)) })
}

// address returns where sshd listens. It prefers the name localhost, if sshd can be reached by it.
func (s sshd) address() string {
	addresses := s.settings["listenaddress"]
	for _, address := range addresses {
		listener, err := netip.ParseAddrPort(address)
		if err != nil {
			continue
		}
		if listener.Addr().IsUnspecified() || listener.Addr().String() == "127.0.0.1" {
			return fmt.Sprint("localhost:", listener.Port())
		}
	}

	if first := cmp.Or(addresses...); first != "" {
		return first
	}
	return "localhost:22"
}

// checkAllowsLogin returns an error if sshd's AllowUsers or AllowGroups would keep the account LoginHere out.
func (s sshd) checkAllowsLogin() error {
	admitsLogin := func(entry string) bool {
		pattern, _, _ := strings.Cut(entry, "@")
		fits, _ := path.Match(pattern, LoginHere) // A malformed pattern admits nobody.
		return fits
	}

	for _, key := range []string{"AllowUsers", "AllowGroups"} { // The account's group has the same name.
		allowed := strings.Fields(strings.Join(s.settings[strings.ToLower(key)], " "))
		if len(allowed) > 0 && !slices.ContainsFunc(allowed, admitsLogin) {
			return fmt.Errorf("the service will log in here as %s, and sshd's %s doesn't allow that. Run this, and then setup again:\n"+
				"  echo '%[2]s %[1]s' | sudo tee -a /etc/ssh/sshd_config.d/alsbot.conf && sudo systemctl try-reload-or-restart ssh", LoginHere, key)
		}
	}

	return nil
}

// Here is the alsbot host as a server.
type Here struct {
	change.Server
	HostKeys []executor.HostKeyOf
}

// inspectHere inspects the alsbot host as root, without SSH. It returns an error if the service couldn't log in here over SSH later.
func inspectHere(ctx context.Context, _ struct{}) (here Here, err error) {
	daemon := readSSHD(ctx)
	hostname, _ := os.Hostname() // Without a hostname, the host's name is host-localhost.
	short, _, _ := strings.Cut(cmp.Or(hostname, "localhost"), ".")
	here.Server = change.Server{IsLocal: true, MayRebootSelf: true,
		Name: firstconfig.NameOf(hostform.Host{Host: short}), Address: daemon.address(), User: LoginHere}

	// If the config has this machine already, its name and its login stay.
	var known change.Host
	if cfg, err := Load(); err == nil {
		if h, isKnown := change.Describe(cfg, daemon.isSameMachine).Host(here.Server.Server); isKnown {
			known = h
			here.Server.Server = h.Server
		}
	}

	if err := daemon.checkLogin(ctx, here.Address, here.User); err != nil {
		return here, err
	}

	for _, key := range daemon.keys {
		here.HostKeys = append(here.HostKeys, executor.HostKeyOf{Addr: here.Address, Type: key.Type(),
			Fingerprint: ssh.FingerprintSHA256(key),
			Status:      executor.Trusted, Line: knownhosts.Line([]string{here.Address}, key)})
	}

	reader := directread.Reader{Exec: localExecer{"root"}, Cluster: singleHostCluster(here.Name)}
	err = visit.Inspect(ctx, reader, &here.Server, known.Terms)
	return here, err
}

// checkLogin returns an error if sshd doesn't answer at an address. For the account that setup creates, it also checks that sudo is
// installed, and that sshd would let the account in.
func (s sshd) checkLogin(ctx context.Context, address, username string) error {
	dialer := net.Dialer{Timeout: examineTimeout}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil || len(s.keys) == 0 {
		return fmt.Errorf("alsbot reaches its own host over SSH too, and no sshd answers at %s. Run this, and then setup again:\n"+
			"  sudo apt install openssh-server && sudo systemctl enable --now ssh", address)
	}
	_ = conn.Close() // sshd answered, and nothing was sent.

	if username != LoginHere {
		return nil
	}
	if _, err := exec.LookPath("sudo"); err != nil {
		return errors.New("the service needs sudo here. Run this, and then setup again:\n  apt install sudo")
	}
	return s.checkAllowsLogin()
}

// singleHostCluster returns a cluster with one host, for a directread.Reader whose Exec ignores the target. The address is never used.
func singleHostCluster(host string) config.Cluster {
	return config.Cluster{Kind: config.KindHosts, Hosts: []config.Host{{Name: host, Address: "localhost:22"}}}
}

// localExecer runs commands on this machine, as a user.
type localExecer struct{ user string }

// Exec implements directread.Execer. It ignores the target. A command that exits with a status other than 0 is no error.
func (l localExecer) Exec(ctx context.Context, _ executor.Target, argv []string, out io.Writer) (int, error) {
	cmd := exec.CommandContext(ctx, "runuser", append([]string{"-u", l.user, "--"}, argv...)...)
	cmd.Stdout = out
	cmd.Stderr = out
	err := cmd.Run()
	if exitErr, hasRun := errors.AsType[*exec.ExitError](err); hasRun {
		return exitErr.ExitCode(), nil
	}
	return 0, err
}

// authorizeHere lets a key log in to this machine as a user. If that is LoginHere, it first makes sure of the account and its sudo rule.
func authorizeHere(ctx context.Context, username string, key visit.Key) error {
	if username == LoginHere {
		if err := ensureLoginHere(ctx); err != nil {
			return err
		}
	}

	_, err := visit.Run(ctx, localExecer{username}, executor.Target{}, key.Authorize()...)
	return err
}

// ensureLoginHere creates the account LoginHere if it is missing, and lets it use sudo without a password.
func ensureLoginHere(ctx context.Context) error {
	if _, err := user.Lookup(LoginHere); err != nil {
		// The password * matches nothing. Unlike the default, it doesn't make sshd take the account for locked.
		_, err := visit.Run(ctx, localExecer{"root"}, executor.Target{}, "/usr/sbin/useradd", "--system", "--user-group", "--create-home",
			"--home-dir", "/var/lib/"+LoginHere, "--shell", "/bin/sh", "--password", "*", "--comment", "login of alsbot", LoginHere)
		if err != nil {
			return fmt.Errorf("making the account %s: %w", LoginHere, err)
		}
	}

	return account{}.write(sudoersFile, LoginHere+" ALL=(ALL) NOPASSWD: ALL\n", 0o440)
}
