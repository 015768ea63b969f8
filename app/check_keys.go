package app

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"alsbot/config"
	"alsbot/executor"
	"alsbot/internal/model"
	"alsbot/jobs"
)

// keys checks what alsbot logs in with: at the nodes, and at each host or bastion that has a key of its own.
func (c *checker) keys(ctx context.Context, cl config.Cluster) {
	what := "clusters " + cl.Name
	checked := map[string]bool{}
	for _, h := range cl.Hosts {
		if h.IdentityFile != "" && !checked[h.IdentityFile] {
			c.key(ctx, what+" "+h.Name, h.IdentityFile)
		}
		checked[h.IdentityFile] = true
	}
	if !cl.IsHosts() || checked[""] {
		c.key(ctx, what, cl.IdentityFile)
	}
	core, _ := jobs.Target(cl, nil, model.Core) // loading the config has checked the core and the bastions
	bastions, _ := core.Bastions()
	for _, b := range bastions {
		if b.IdentityFile != cl.IdentityFile || cl.IsHosts() && !checked[""] {
			c.key(ctx, what+" "+b.Name, b.IdentityFile)
		}
	}
}

// key checks an identity_file, or the SSH agent if file is "". A problem with the file's content is only a warning, because only a
// login can prove it. --connect tries that login.
func (c *checker) key(ctx context.Context, what, file string) {
	if err := canOpenKey(file); err != nil {
		c.bad(what, fmt.Errorf("identity_file: %w", err))
		return
	}
	login, err := executor.LoginWith(ctx, file)
	switch {
	case err != nil && file == "":
		c.bad(what, err)
	case err != nil:
		c.say("warn", what, "%v", err)
	case len(login.Warnings) == 0:
		c.say("ok", what, "logs in with %s", login.Keys)
	}
	for _, w := range login.Warnings {
		c.say("warn", what, "%s", w)
	}
	ofLogin := func(dir string) bool { return strings.HasPrefix(login.Agent, dir) }
	if asService() && slices.ContainsFunc([]string{"/tmp/", "/run/user/"}, ofLogin) {
		c.say("warn", what, "the service can't use the SSH agent at %s, which belongs to a login session. "+
			"Give the service an agent of its own, as docs/ssh.md shows", login.Agent)
	}
}

// canOpenKey says why a key's file can't be opened, and how to fix that.
func canOpenKey(path string) error {
	if path == "" {
		return nil
	}
	f, err := os.Open(path)
	file := shellescape.Quote(path)
	create := "ssh-keygen -t ecdsa -N '' -f " + file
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
