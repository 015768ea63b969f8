package app

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/text/shell"
)

// checkKeys checks the SSH keys that alsbot logs in with: the cluster's keys, and those of each host or bastion that has its own.
// Each set of keys is checked once.
func (c *checker) checkKeys(ctx context.Context, cl config.Cluster) {
	what := "clusters " + cl.Name
	clusterKeys := keysOnly(cl.IdentityFile, cl.Identities)

	checked := map[executor.Target]bool{}
	checkOnce := func(name string, keys executor.Target) {
		if keys == (executor.Target{}) { // A host or bastion without its own keys uses the cluster's keys.
			name = what
			keys = clusterKeys
		}
		if !checked[keys] {
			c.checkKey(ctx, name, keys)
		}
		checked[keys] = true
	}

	if !cl.IsHosts() {
		checkOnce(what, clusterKeys)
	}

	for _, h := range cl.Hosts {
		checkOnce(what+" "+h.Name, keysOnly(h.IdentityFile, h.Identities))
	}

	for _, b := range cl.Bastions {
		checkOnce(what+" bastion "+b.Host, keysOnly(b.IdentityFile, b.Identities))
	}
}

// keysOnly returns a target that contains nothing but keys, so that hosts with the same keys get equal targets.
func keysOnly(file string, identities *config.Identities) executor.Target {
	return executor.Target{IdentityFile: file}.Offering((*executor.Identities)(identities))
}

// checkKey checks the keys of a target. A problem with the content of an identity_file is only a warning, because only a
// login can prove it, and --connect tries that login. The exception is a DSA key, which is known never to work.
func (c *checker) checkKey(ctx context.Context, what string, keys executor.Target) {
	if err := checkKeyFile(keys.IdentityFile); err != nil {
		c.fail(what, fmt.Errorf("identity_file: %w", err))
		return
	}

	login, err := keys.Login(ctx)
	switch {
	// Without an identity_file, the error can't be about that file's content.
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

	belongsToSession := strings.HasPrefix(login.Agent, "/tmp/") || strings.HasPrefix(login.Agent, "/run/user/")
	if asService() && belongsToSession {
		c.report("warn", what, "the service can't use the SSH agent at %s, which belongs to a login session. "+
			"Give the service an agent of its own, as docs/reference/ssh.md shows", login.Agent)
	}
}

// checkKeyFile returns an error, with advice for a fix, if a key's file can't be opened. An empty path is no error.
func checkKeyFile(path string) error {
	if path == "" {
		return nil
	}

	f, err := os.Open(path)
	if err == nil {
		return f.Close()
	}

	file := shell.Quote(path)
	kind := "ecdsa" // The OpenSSH of ALS is too old for Ed25519.
	if strings.HasSuffix(path, "ed25519") {
		kind = "ed25519"
	}

	createCommand := "ssh-keygen -t " + kind + " -N '' -f " + file
	chownCommand := "chown " + serviceUser + " " + file
	who := "the user who runs alsbot"
	if asService() { // The service can't write to /etc/alsbot.
		createCommand += " && " + chownCommand
		who = "root"
	}

	switch {
	case errors.Is(err, os.ErrNotExist):
		return fmt.Errorf("%w. To create it, run `%s` as %s. Then add its public key on every node", err, createCommand, who)
	case errors.Is(err, os.ErrPermission) && asService():
		return fmt.Errorf("%w. Run `%s` as root", err, chownCommand)
	default:
		return err
	}
}
