package setup

import (
	"context"
	"errors"
	"slices"

	"alsbot/app/setup/change"
	"alsbot/app/setup/dialog"
	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/service"
	"alsbot/executor"
	"alsbot/internal/model/coverage"
	"alsbot/internal/text/hostform"
	"alsbot/internal/text/prose"
)

// This file inspects the servers that a call names.

// thisMachine is the name by which a person names the alsbot host on the command line.
var thisMachine = hostform.Host{Host: "localhost"}

// inspect searches the servers on the command line for data to back up, and adds the servers to the options. It uses the service's SSH
// login for the hosts of the config, root for this machine, and the person's SSH login for the rest.
func (s *Setup) inspect(ctx context.Context) error {
	if err := s.inspectNamedData(ctx); err != nil {
		return err
	}
	if len(s.Wanted) == 0 && !slices.ContainsFunc(s.present().Hosts, s.needsInspection) {
		return nil
	}

	s.Show("Looking at your servers. That changes nothing.")
	rest, err := s.inspectKnown(ctx)
	if err != nil {
		return err
	}

	mustInspectHere := slices.ContainsFunc(rest, isThisMachine)
	remote := slices.DeleteFunc(rest, isThisMachine)
	if len(remote) > 0 {
		if err := s.inspectWithLogin(ctx, remote); err != nil {
			return err
		}
	}

	// One of the inspected servers may be this machine under another name.
	for i, server := range s.options.Servers {
		if server.IsOwn {
			// alsbot may only reboot its own machine if the person has also named it as localhost.
			s.options.Servers[i].MayRebootSelf = slices.ContainsFunc(s.Wanted, isThisMachine)
			return nil
		}
	}

	if !mustInspectHere {
		return nil
	}

	here, err := service.InspectHere.Run(ctx, struct{}{})
	if err != nil {
		return err
	}

	s.options.Servers = append(s.options.Servers, here.Server)
	s.visit.Keys = append(s.visit.Keys, here.HostKeys...)
	return nil
}

// inspectNamedData searches for data on the hosts of the config that --paths or --ignore apply to, such as web1 for `--paths web1:/opt`.
// The new backup entries and their exclusions depend on what is there. For --ignore, that is only true of a host with Compose stacks.
// It also searches the hosts of staging if the schedules for stacks depend on them.
func (s *Setup) inspectNamedData(ctx context.Context) error {
	var names []string
	for _, h := range s.present().Hosts {
		getsPath := h.HasBackups() && anyAppliesTo(s.options.Paths.Adds, h.Name)
		getsExclusion := h.BacksUpStacks && anyAppliesTo(s.options.Ignore.Adds, h.Name)
		if getsPath || getsExclusion || s.mayTestStacks(h) {
			names = prose.Unique(append(names, h.Name))
		}
	}

	if len(names) == 0 {
		return nil
	}

	servers, err := service.InspectKnown.Run(ctx, names)
	if err != nil {
		return err
	}

	s.options.Seen = map[string]coverage.Survey{}
	for _, server := range servers {
		s.options.Seen[server.Name] = server.Data
	}
	return nil
}

// anyAppliesTo reports whether any entry of --paths or --ignore applies to a host. An entry without "HOST:" applies to all hosts.
func anyAppliesTo(entries []string, hostName string) bool {
	for _, entry := range entries {
		if host, _ := coverage.SplitEntry(entry); host == "" || host == hostName {
			return true
		}
	}
	return false
}

// needsInspection reports whether setup has to search a host of the config for data, although the command line may not name that host.
// `--staging none` and `--ignore none` clear their lists, so more data may need a backup. --restic chooses directories by their size.
func (s *Setup) needsInspection(h change.Host) bool {
	leavesStaging := h.IsStaging && s.options.Staging.Clears
	stopsIgnoring := len(h.Terms.Ignore) > 0 && s.options.Ignore.Clears
	isResticForAllHosts := s.Restic != "" && len(s.Wanted) == 0
	mayGetRestic := h.HasBackups() && isResticForAllHosts
	return leavesStaging || stopsIgnoring || mayGetRestic
}

// resolveLocalhost replaces localhost in --staging and --remove by the name that the alsbot host has in the config.
func (s *Setup) resolveLocalhost(context.Context) error {
	var ownNames []string
	for _, h := range s.present().Hosts {
		if h.IsOwn {
			ownNames = append(ownNames, h.Name)
		}
	}

	for _, h := range s.options.Servers {
		if h.IsOwn {
			ownNames = append(ownNames, h.Name)
		}
	}

	typed := firstconfig.NameOf(thisMachine)
	// The name stays if this machine isn't among the hosts, or if a host of the config really has that name.
	if len(ownNames) == 0 || s.isInConfig(typed) {
		return nil
	}

	for _, list := range [][]string{s.options.Staging.Adds, s.options.Remove} {
		if i := slices.Index(list, typed); i >= 0 {
			list[i] = ownNames[0]
		}
	}

	return nil
}

// isThisMachine reports whether a server on the command line is plain "localhost", without a user or a port.
func isThisMachine(w firstconfig.Wanted) bool { return w.IsOnlyName() && w.Host == thisMachine }

// refersTo reports whether a server on the command line stands for the host with a name. isOwn says whether that host is the alsbot host.
func refersTo(w firstconfig.Wanted, name string, isOwn bool) bool {
	if isOwn && isThisMachine(w) {
		return true
	}
	return w.IsOnlyName() && w.Host.Host == name
}

// inspectKnown uses the service's login to inspect the hosts of the config that the command line names, or that a flag depends on.
// It returns the rest of the command line's servers: those that aren't in the config, and those that the service can't reach.
func (s *Setup) inspectKnown(ctx context.Context) (rest []firstconfig.Wanted, err error) {
	var names []string
	for _, h := range s.present().Hosts {
		isNamed := slices.ContainsFunc(s.Wanted, func(w firstconfig.Wanted) bool { return refersTo(w, h.Name, h.IsOwn) })
		if isNamed || s.needsInspection(h) {
			names = prose.Unique(append(names, h.Name))
		}
	}

	if len(names) > 0 {
		if s.options.Servers, err = service.InspectKnown.Run(ctx, names); err != nil {
			return nil, err
		}
	}

	for _, w := range s.Wanted {
		isInspected := slices.ContainsFunc(s.options.Servers, func(server change.Server) bool { return refersTo(w, server.Name, server.IsOwn) })
		if !isInspected {
			rest = append(rest, w)
		}
	}
	return rest, nil
}

// inspectWithLogin inspects servers with the person's own SSH login, and adds them to the options.
func (s *Setup) inspectWithLogin(ctx context.Context, wanted []firstconfig.Wanted) error {
	draft, err := s.Resolve(wanted)
	if err != nil {
		return InputError{err}
	}

	s.visit.Accepted = s.state.KnownHosts
	s.visit.Present = s.present()
	s.visit.Accept = func(keys []executor.HostKeyOf) error { return s.acceptHostKeys(ctx, keys) }
	if err := s.visit.Inspect(ctx, draft); err != nil {
		return err
	}

	s.options.Servers = append(s.options.Servers, s.visit.Servers...)
	return nil
}

// acceptHostKeys shows unknown host keys, and returns nil if the person accepts them, by an answer or with --accept-host-keys.
func (s *Setup) acceptHostKeys(ctx context.Context, keys []executor.HostKeyOf) error {
	s.Say("Your ssh doesn't know these host keys:")
	for _, k := range keys {
		s.Show("  " + k.Addr + "  " + k.Fingerprint)
	}

	if s.AcceptsHostKeys {
		s.Show("They are accepted, because of --accept-host-keys.")
		return nil
	}

	s.Show("On a host's console, this prints its keys:\n  cat /etc/ssh/ssh_host_*_key.pub | ssh-keygen -lf -")
	isYes, err := s.Confirm(ctx, dialog.Question{Prompt: "Do they match?", Default: "no"})
	if err != nil {
		return err
	}
	if !isYes {
		return errors.New("setup logs in to no host with an unknown key. If the keys match, add --accept-host-keys")
	}
	return nil
}
