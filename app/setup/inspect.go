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
	"alsbot/internal/model/source"
	"alsbot/internal/text/hostform"
	"alsbot/internal/text/prose"
)

// This file looks at the servers that a call names.

// thisMachine is the name for the alsbot host.
var thisMachine = hostform.Host{Host: "localhost"}

// inspect uses the service's login for the hosts that the config has, root for this machine, and the person's login for the rest.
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

	isHere := slices.ContainsFunc(rest, isThisMachine)
	if rest = slices.DeleteFunc(rest, isThisMachine); len(rest) > 0 {
		if err := s.inspectWithLogin(ctx, rest); err != nil {
			return err
		}
	}

	if i := slices.IndexFunc(s.options.Servers, func(h change.Server) bool { return h.IsOwn }); i >= 0 {
		s.options.Servers[i].MayRebootSelf = slices.ContainsFunc(s.Wanted, isThisMachine)
		return nil
	}

	if !isHere {
		return nil
	}

	here, err := service.InspectHere.Run(ctx, struct{}{})
	s.options.Servers = append(s.options.Servers, here.Server)
	s.visit.Keys = append(s.visit.Keys, here.HostKeys...)
	return err
}

// inspectNamedData looks at the known hosts on which the sources for --paths or --ignore depend on what is there.
func (s *Setup) inspectNamedData(ctx context.Context) error {
	var names []string
	for _, h := range s.present().Hosts {
		isAbout := func(entry string) bool { host, _ := coverage.SplitEntry(entry); return host == "" || host == h.Name }
		hasStacks := slices.ContainsFunc(h.Terms.Sources, func(one source.Source) bool { return one.Kind == source.Compose })
		if h.HasBackups() && slices.ContainsFunc(s.options.Paths.Adds, isAbout) || hasStacks && slices.ContainsFunc(s.options.Ignore.Adds, isAbout) {
			names = prose.Unique(append(names, h.Name))
		}
	}

	if len(names) == 0 {
		return nil
	}

	found, err := service.InspectKnown.Run(ctx, names)
	s.options.Seen = map[string]coverage.Survey{}
	for _, h := range found {
		s.options.Seen[h.Name] = h.Data
	}

	return err
}

// needsInspection reports whether a flag depends on a host's data. `--staging none` and `--ignore none` may give it a source, and --restic
// goes by its size.
func (s *Setup) needsInspection(h change.Host) bool {
	return h.IsStaging && s.options.Staging.Clears || len(h.Terms.Ignore) > 0 && s.options.Ignore.Clears ||
		h.HasBackups() && s.Restic != "" && len(s.Wanted) == 0
}

// nameThisMachine lets localhost stand for the alsbot host in --staging and --remove too.
func (s *Setup) nameThisMachine(context.Context) error {
	var names []string
	for _, h := range s.present().Hosts {
		if h.IsOwn {
			names = append(names, h.Name)
		}
	}

	for _, h := range s.options.Servers {
		if h.IsOwn {
			names = append(names, h.Name)
		}
	}

	typed := firstconfig.NameOf(thisMachine)
	isTaken := slices.ContainsFunc(s.present().Hosts, func(h change.Host) bool { return h.Name == typed })
	for _, list := range [][]string{s.options.Staging.Adds, s.options.Remove} {
		if i := slices.Index(list, typed); i >= 0 && len(names) > 0 && !isTaken {
			list[i] = names[0]
		}
	}

	return nil
}

func isThisMachine(w firstconfig.Wanted) bool { return w.IsOnlyName() && w.Host == thisMachine }

// inspectKnown looks at the hosts that are named as the config names them. It returns the others, and those that the service can't reach.
func (s *Setup) inspectKnown(ctx context.Context) (rest []firstconfig.Wanted, err error) {
	stands := func(w firstconfig.Wanted, name string, isOwn bool) bool {
		return w.IsOnlyName() && w.Host.Host == name || isThisMachine(w) && isOwn
	}
	var names []string
	for _, h := range s.present().Hosts {
		if s.needsInspection(h) || slices.ContainsFunc(s.Wanted, func(w firstconfig.Wanted) bool { return stands(w, h.Name, h.IsOwn) }) {
			names = prose.Unique(append(names, h.Name))
		}
	}

	if len(names) > 0 {
		s.options.Servers, err = service.InspectKnown.Run(ctx, names)
	}

	return slices.DeleteFunc(slices.Clone(s.Wanted), func(w firstconfig.Wanted) bool {
		return slices.ContainsFunc(s.options.Servers, func(h change.Server) bool { return stands(w, h.Name, h.IsOwn) })
	}), err
}

func (s *Setup) inspectWithLogin(ctx context.Context, wanted []firstconfig.Wanted) error {
	draft, err := s.Resolve(wanted)
	if err != nil {
		return InputError{err}
	}
	s.visit.Accepted = s.state.KnownHosts
	s.visit.Present = s.present()
	s.visit.Accept = func(keys []executor.HostKeyOf) error { return s.acceptHostKeys(ctx, keys) }
	err = s.visit.Inspect(ctx, draft)
	s.options.Servers = append(s.options.Servers, s.visit.Servers...)
	return err
}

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
	if isYes, err := s.Confirm(ctx, dialog.Question{Prompt: "Do they match?", Default: "no"}); isYes || err != nil {
		return err
	}
	return errors.New("setup logs in to no host with an unknown key. If the keys match, add --accept-host-keys")
}
