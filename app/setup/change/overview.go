package change

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/rogpeppe/go-internal/diff"

	"alsbot/app/setup/firstconfig"
	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/configured"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reach"
)

// This file describes a config for the person's process, which may read neither that file nor its secrets.

// Overview is what setup's questions and screens need of a config.
type Overview struct {
	Hosts        []Host
	Patches      []Patch
	Ignore       []string
	Copies, Zone string

	HasSlack, HasTarget, HasPing bool
	// IsUndecided is true if a location waits for a choice about encryption. KeysUnsaved is admin.keys_unsaved.
	IsUndecided, KeysUnsaved bool
}

// Host is a plain host or a core.
type Host struct {
	firstconfig.Server
	Cluster, KnownHosts string
	Terms               coverage.Terms
	IsStaging, IsOwn    bool
	// RebootsSelf is its cluster's os.reboot_self.
	RebootsSelf bool
}

// HasBackups reports whether a plain host has a source.
func (h Host) HasBackups() bool { return len(h.Terms.Sources) > 0 }

// Paths returns the paths that a host's sources name.
func (h Host) Paths() (paths []string) {
	for _, s := range h.Terms.Sources {
		if s.Kind == source.Paths {
			paths = append(paths, s.Names...)
		}
	}
	return paths
}

// Patch is a schedule that patches a cluster.
type Patch struct {
	Cluster, Cron, Zone                           string
	IsALS, IsStaging, IsTested, Asks, InstallsAll bool
}

// Host returns the first host that is a server's machine.
func (o Overview) Host(s firstconfig.Server) (h Host, isKnown bool) {
	id := s.ID()
	i := slices.IndexFunc(o.Hosts, func(h Host) bool { return h.ID() == id && h.IsCore == s.IsCore })
	if i < 0 {
		return h, false
	}
	return o.Hosts[i], true
}

// Describe returns the overview of a config. isOwn recognizes the alsbot host.
func Describe(cfg *config.Config, isOwn func(executor.Target) bool) Overview {
	o := Overview{Copies: firstCopyLocation(cfg), Zone: cfg.Clusters[0].Zone, HasSlack: cfg.HasSlack(), HasTarget: len(cfg.Notify) > 0,
		IsUndecided: len(cfg.Undecided()) > 0, KeysUnsaved: cfg.Admin.KeysUnsaved}
	o.HasPing = slices.ContainsFunc(cfg.Schedules, func(s config.Schedule) bool { return s.Ping != "" })
	for _, cl := range cfg.Clusters {
		staging := isStaging(cfg, cl)
		o.Ignore = prose.Unique(append(o.Ignore, cl.Backup.Ignore...))
		for _, s := range patchSchedules(cfg, cl) {
			o.Patches = append(o.Patches, Patch{Cluster: cl.Name, Cron: s.Cron, Zone: s.Timezone, IsALS: !cl.IsHosts(), IsStaging: staging,
				IsTested: s.Request.Has(model.FlagTestedOn), Asks: s.Ask > 0, InstallsAll: flagAll.MatchString(s.Command)})
		}

		if !cl.IsHosts() {
			o.Hosts = append(o.Hosts, Host{Cluster: cl.Name, KnownHosts: cl.KnownHosts,
				Name: cl.Name, Address: cl.Core, User: cl.User, Via: cl.Via, KeyFile: cl.IdentityFile, IsCore: true})
		}

		terms := configured.Terms(cfg, cl)
		for _, h := range cl.Hosts {
			t, _ := reach.Target(cl, nil, h.Name) // The cluster has the host.
			o.Hosts = append(o.Hosts, Host{Cluster: cl.Name, KnownHosts: cl.KnownHosts, Terms: terms[h.Name], IsStaging: staging,
				IsOwn: isOwn(t), RebootsSelf: cl.OS.RebootSelf,
				Name: h.Name, Address: h.Address, User: cmp.Or(h.User, cl.User), Via: cl.Via, KeyFile: t.IdentityFile})
		}
	}

	return o
}

// Line is a line that a change removes from the config, or adds to it.
type Line struct {
	Number  int
	IsAdded bool
	Text    string
}

// token matches the secrets that a line may have although the config doesn't use them, as in a comment.
var token = regexp.MustCompile(`(xox[a-z]|xapp|AGE-SECRET-KEY)-[\w-]+`)

// Difference returns the lines in which the result differs from an old text, with their secrets masked.
func (r Result) Difference(old string) (lines []Line) {
	secrets := r.Config.Secrets()
	if r.Old != nil {
		secrets = append(secrets, r.Old.Secrets()...)
	}

	ended := func(text string) []byte { return []byte(strings.TrimRight(text, "\n") + "\n") }
	if old == "" {
		for i, text := range strings.Split(strings.TrimSpace(r.Text), "\n") {
			lines = append(lines, Line{i + 1, true, text})
		}
		return lines
	}

	var oldNumber, newNumber, length int
	for text := range strings.Lines(string(diff.Diff("old", ended(old), "new", ended(r.Text)))) {
		if n, _ := fmt.Sscanf(text, "@@ -%d,%d +%d", &oldNumber, &length, &newNumber); n == 3 || oldNumber == 0 {
			continue
		}

		shown := masked(strings.TrimRight(text[1:], "\r\n"), secrets)
		switch text[0] {
		case '-':
			lines = append(lines, Line{oldNumber, false, shown})
			oldNumber++
		case '+':
			lines = append(lines, Line{newNumber, true, shown})
			newNumber++
		default:
			oldNumber++
			newNumber++
		}
	}

	return lines
}

func masked(text string, secrets []config.Secret) string {
	for _, s := range secrets {
		if _, isMail, _ := (config.Notify{URL: s}).Mail(); !isMail { // Only the login of a mail server is secret.
			text = strings.ReplaceAll(text, s.Reveal(), s.String())
		}
	}
	return token.ReplaceAllString(config.MaskURLs(text), config.Secret("token").String())
}
