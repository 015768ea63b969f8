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

const ruleFile = "/etc/sudoers.d/" + LoginHere

// sshd is the configuration of this machine's SSH server.
type sshd struct {
	settings map[string][]string
	keys     []ssh.PublicKey
}

func readSSHD(ctx context.Context) (s sshd) {
	s.settings = map[string][]string{}
	// Before OpenSSH 9.3, only -T prints the settings. It fails until sshd has run once.
	output, err := exec.CommandContext(ctx, "/usr/sbin/sshd", "-G").Output()
	if err != nil {
		output, _ = exec.CommandContext(ctx, "/usr/sbin/sshd", "-T").Output() // The defaults apply then.
	}

	for _, line := range printed.Lines(output) {
		key, value, _ := strings.Cut(line, " ")
		s.settings[strings.ToLower(key)] = append(s.settings[strings.ToLower(key)], value)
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

// serves reports whether the host keys that the service trusts for a target are those of this machine.
func (s sshd) serves(t executor.Target) bool {
	trusted := executor.OwnKeys(t)
	return slices.ContainsFunc(s.keys, func(key ssh.PublicKey) bool { return slices.Contains(trusted, ssh.FingerprintSHA256(key)) })
}

// address returns where sshd listens, by the name localhost if it can.
func (s sshd) address() string {
	for _, address := range s.settings["listenaddress"] {
		if at, err := netip.ParseAddrPort(address); err == nil && (at.Addr().IsUnspecified() || at.Addr().String() == "127.0.0.1") {
			return fmt.Sprint("localhost:", at.Port())
		}
	}
	return cmp.Or(cmp.Or(s.settings["listenaddress"]...), "localhost:22")
}

// refusal says why sshd wouldn't let the service's account in, or returns nil.
func (s sshd) refusal() error {
	for _, key := range []string{"AllowUsers", "AllowGroups"} {
		allowed := strings.Fields(strings.Join(s.settings[strings.ToLower(key)], " "))
		admits := func(entry string) bool {
			pattern, _, _ := strings.Cut(entry, "@")
			fits, _ := path.Match(pattern, LoginHere) // A malformed pattern admits nobody.
			return fits
		}
		if len(allowed) > 0 && !slices.ContainsFunc(allowed, admits) {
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

func inspectHere(ctx context.Context, _ struct{}) (h Here, err error) {
	server := readSSHD(ctx)
	name, _ := os.Hostname() // Without a name, it is host-localhost.
	short, _, _ := strings.Cut(cmp.Or(name, "localhost"), ".")
	h.Server = change.Server{IsLocal: true, MayRebootSelf: true,
		Name: firstconfig.NameOf(hostform.Host{Host: short}), Address: server.address(), User: LoginHere}
	var known change.Host
	if cfg, err := Load(); err == nil {
		var isKnown bool
		if known, isKnown = change.Describe(cfg, server.serves).Host(h.Server.Server); isKnown {
			h.Server.Server = known.Server
		}
	}

	conn, err := (&net.Dialer{Timeout: examineTimeout}).DialContext(ctx, "tcp", h.Address)
	if err != nil || len(server.keys) == 0 {
		return h, fmt.Errorf("alsbot reaches its own host over SSH too, and no sshd answers at %s. Run this, and then setup again:\n"+
			"  sudo apt install openssh-server && sudo systemctl enable --now ssh", h.Address)
	}

	_ = conn.Close() // It has answered.
	if h.User == LoginHere {
		if _, err := exec.LookPath("sudo"); err != nil {
			return h, errors.New("the service needs sudo here. Run this, and then setup again:\n  apt install sudo")
		}
		if err := server.refusal(); err != nil {
			return h, err
		}
	}

	for _, key := range server.keys {
		h.HostKeys = append(h.HostKeys, executor.HostKeyOf{Addr: h.Address, Type: key.Type(), Fingerprint: ssh.FingerprintSHA256(key),
			Standing: executor.Trusted, Line: knownhosts.Line([]string{h.Address}, key)})
	}

	err = visit.Inspect(ctx, directread.Reader{Exec: local{"root"}, Cluster: clusterOf(h.Name)}, &h.Server, known.Terms)
	return h, err
}

// clusterOf returns a cluster for a directread.Reader whose Exec knows the way to its one host.
func clusterOf(host string) config.Cluster {
	return config.Cluster{Kind: config.KindHosts, Hosts: []config.Host{{Name: host, Address: "localhost:22"}}}
}

// local runs commands on this machine, as a user.
type local struct{ user string }

func (l local) Exec(ctx context.Context, _ executor.Target, argv []string, out io.Writer) (int, error) {
	cmd := exec.CommandContext(ctx, "runuser", append([]string{"-u", l.user, "--"}, argv...)...)
	cmd.Stdout = out
	cmd.Stderr = out
	err := cmd.Run()
	if ended, hasRun := errors.AsType[*exec.ExitError](err); hasRun {
		return ended.ExitCode(), nil
	}
	return 0, err
}

// admitHere lets a key log in to this machine, and makes the service's account for that if it is missing.
func admitHere(ctx context.Context, name string, key visit.Key) error {
	if _, unknown := user.Lookup(name); unknown != nil && name == LoginHere {
		// The password * matches nothing. Unlike the default, it doesn't make sshd take the account for locked.
		_, err := visit.Run(ctx, local{"root"}, executor.Target{}, "/usr/sbin/useradd", "--system", "--user-group", "--create-home",
			"--home-dir", "/var/lib/"+LoginHere, "--shell", "/bin/sh", "--password", "*", "--comment", "login of alsbot", LoginHere)
		if err != nil {
			return fmt.Errorf("making the account %s: %w", LoginHere, err)
		}
	}

	if name == LoginHere {
		if err := (account{}).write(ruleFile, LoginHere+" ALL=(ALL) NOPASSWD: ALL\n", 0o440); err != nil {
			return err
		}
	}

	_, err := visit.Run(ctx, local{name}, executor.Target{}, key.Authorize()...)
	return err
}
