package app

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/text/shell"
)

// keys checks what alsbot logs in with: at the nodes, and at each host or bastion that has a key of its own.
func (c *checker) keys(ctx context.Context, cl config.Cluster) {
	what := "clusters " + cl.Name
	ofCluster := keysOnly(cl.IdentityFile, cl.Identities)
	checked := map[executor.Target]bool{}
	check := func(name string, keys executor.Target) {
		if keys == (executor.Target{}) {
			name = what
			keys = ofCluster
		}
		if !checked[keys] {
			c.key(ctx, name, keys)
		}
		checked[keys] = true
	}

	if !cl.IsHosts() {
		check(what, ofCluster)
	}

	for _, h := range cl.Hosts {
		check(what+" "+h.Name, keysOnly(h.IdentityFile, h.Identities))
	}

	for _, b := range cl.Bastions {
		check(what+" bastion "+b.Host, keysOnly(b.IdentityFile, b.Identities))
	}
}

// keysOnly returns a target that has nothing but keys, so that hosts with the same keys get equal targets.
func keysOnly(file string, identities *config.Identities) executor.Target {
	return executor.Target{IdentityFile: file}.Offering((*executor.Identities)(identities))
}

// key checks the keys of a target. A problem with the content of an identity_file is only a warning, because only a
// login can prove it. --connect tries that login. A DSA key is known never to work.
func (c *checker) key(ctx context.Context, what string, keys executor.Target) {
	if err := canOpenKey(keys.IdentityFile); err != nil {
		c.fail(what, fmt.Errorf("identity_file: %w", err))
		return
	}

	login, err := keys.Login(ctx)
	switch {
	case err != nil && keys.IdentityFile == "", errors.Is(err, executor.ErrDSAKey):
		c.fail(what, err)
	case err != nil:
		c.report("warn", what, "%v", err)
	case len(login.Warnings) == 0:
		c.report("ok", what, "logs in with %s", login.Keys)
	}

	for _, w := range login.Warnings {
		c.report("warn", what, "%s", w)
	}

	ofLogin := func(dir string) bool { return strings.HasPrefix(login.Agent, dir) }
	if asService() && slices.ContainsFunc([]string{"/tmp/", "/run/user/"}, ofLogin) {
		c.report("warn", what, "the service can't use the SSH agent at %s, which belongs to a login session. "+
			"Give the service an agent of its own, as docs/ssh.md shows", login.Agent)
	}
}

// canOpenKey says why a key's file can't be opened, and how to fix that.
func canOpenKey(path string) error {
	if path == "" {
		return nil
	}

	f, err := os.Open(path)
	file := shell.Quote(path)
	kind := "ecdsa" // The OpenSSH of ALS is too old for Ed25519.
	if strings.HasSuffix(path, "ed25519") {
		kind = "ed25519"
	}

	create := "ssh-keygen -t " + kind + " -N '' -f " + file
	give := "chown " + serviceUser + " " + file
	who := "the user who runs alsbot"
	if asService() { // The service can't write to /etc/alsbot.
		create += " && " + give
		who = "root"
	}

	switch {
	case errors.Is(err, os.ErrNotExist):
		return fmt.Errorf("%w. To create it, run `%s` as %s. Then add its public key on every node", err, create, who)
	case errors.Is(err, os.ErrPermission) && asService():
		return fmt.Errorf("%w. Run `%s` as root", err, give)
	case err != nil:
		return err
	}

	return f.Close()
}
