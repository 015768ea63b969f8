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
	"alsbot/jobs/clusteridentity"
	"alsbot/jobs/reach"
)

// This file describes a config for the person's process, which may read neither that file nor its secrets.

// Overview is what setup's questions and screens need to know about a config. It contains no secret.
type Overview struct {
	Hosts        []Host
	Patches      []Patch
	Ignore       []string
	Copies, Zone string

	// StackUpdates contains the schedules that update stacks, and ImageChecks the clusters on which a schedule looks for new images.
	StackUpdates []Patch
	ImageChecks  []string

	// HasTarget is true if `notify` has a target, and HasPing if a schedule pings a monitor.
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
	// BacksUpStacks is true if a source of Compose stacks applies to the host.
	BacksUpStacks bool
	// RebootsSelf is os.reboot_self of the host's cluster.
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

// Patch is a schedule that patches a cluster, or that updates its stacks.
type Patch struct {
	Cluster, Cron, Zone string
	// IsTested is true if the schedule waits for staging. Asks is true if it asks for an approval first.
	IsALS, IsStaging, IsTested, Asks, InstallsAll bool
	// UndoesFailures is true if alsbot takes a bad update back by itself.
	UndoesFailures bool
}

// describe returns the routine's schedules of a cluster for an overview.
func (r routine) describe(cfg *config.Config, cl config.Cluster) (described []Patch) {
	for _, s := range r.schedules(cfg, cl) {
		described = append(described, Patch{
			Cluster: cl.Name, Cron: s.Cron, Zone: s.Timezone, IsALS: !cl.IsHosts(), IsStaging: isStaging(cfg, cl),
			IsTested: s.Request.Has(model.FlagTestedOn), Asks: s.Ask > 0, InstallsAll: installsAll(s),
			UndoesFailures: clusteridentity.OSOf(cfg, cl).UndoesFailures,
		})
	}
	return described
}

// Host returns the first host of the config that is on the same machine as a server. Both must be of the same kind: either the core (the
// main node) of an ALS cluster, or a plain host.
func (o Overview) Host(s firstconfig.Server) (h Host, isKnown bool) {
	id := s.ID()
	i := slices.IndexFunc(o.Hosts, func(h Host) bool { return h.ID() == id && h.IsCore == s.IsCore })
	if i < 0 {
		return h, false
	}
	return o.Hosts[i], true
}

// Describe returns what setup's questions and screens need to know about a config, such as its hosts and patch schedules, without secrets.
// isOwn reports whether an SSH target is the machine that runs alsbot.
func Describe(cfg *config.Config, isOwn func(executor.Target) bool) Overview {
	overview := Overview{
		Copies:      firstCopyLocation(cfg),
		Zone:        cfg.Clusters[0].Zone,
		HasSlack:    cfg.HasSlack(),
		HasTarget:   len(cfg.Notify) > 0,
		HasPing:     slices.ContainsFunc(cfg.Schedules, func(s config.Schedule) bool { return s.Ping != "" }),
		IsUndecided: len(cfg.Undecided()) > 0,
		KeysUnsaved: cfg.Admin.KeysUnsaved,
	}

	for _, cl := range cfg.Clusters {
		staging := isStaging(cfg, cl)
		overview.Ignore = prose.Unique(append(overview.Ignore, cl.Backup.Ignore...))
		overview.Patches = append(overview.Patches, patching.describe(cfg, cl)...)
		overview.StackUpdates = append(overview.StackUpdates, stackUpdates.describe(cfg, cl)...)
		if ChecksImages(cfg, cl) {
			overview.ImageChecks = append(overview.ImageChecks, cl.Name)
		}

		// An ALS cluster is listed as one host: its core, which is its main node.
		if !cl.IsHosts() {
			overview.Hosts = append(overview.Hosts, Host{
				Name: cl.Name, Address: cl.Core, User: cl.User, Via: cl.Via, KeyFile: cl.IdentityFile, IsCore: true,
				Cluster: cl.Name, KnownHosts: cl.KnownHosts,
			})
		}

		terms := configured.Terms(cfg, cl)
		for _, h := range cl.Hosts {
			target, _ := reach.Target(cl, nil, h.Name) // The cluster has the host.
			overview.Hosts = append(overview.Hosts, Host{
				Name: h.Name, Address: h.Address, User: cmp.Or(h.User, cl.User), Via: cl.Via, KeyFile: target.IdentityFile,
				Cluster: cl.Name, KnownHosts: cl.KnownHosts, Terms: terms[h.Name],
				IsStaging: staging, IsOwn: isOwn(target), RebootsSelf: cl.OS.RebootSelf,
				BacksUpStacks: len(configured.StackSources(cl, h.Name)) > 0,
			})
		}
	}

	return overview
}

// Line is a line that a change removes from the config, or adds to it.
type Line struct {
	Number  int
	IsAdded bool
	Text    string
}

// token matches the secrets that a line may contain although the config doesn't use them, as in a comment.
var token = regexp.MustCompile(`(xox[a-z]|xapp|AGE-SECRET-KEY)-[\w-]+`)

// Difference returns the lines in which the new config differs from an old text, with their secrets masked. Without an old text, it returns
// all lines of the new config.
func (r Result) Difference(old string) (lines []Line) {
	if old == "" {
		for i, text := range strings.Split(strings.TrimSpace(r.Text), "\n") {
			lines = append(lines, Line{Number: i + 1, IsAdded: true, Text: text})
		}
		return lines
	}

	secrets := r.Config.Secrets()
	if r.Old != nil {
		secrets = append(secrets, r.Old.Secrets()...)
	}

	withFinalNewline := func(text string) []byte { return []byte(strings.TrimRight(text, "\n") + "\n") }
	unified := diff.Diff("old", withFinalNewline(old), "new", withFinalNewline(r.Text))

	var oldNumber, newNumber, length int
	for text := range strings.Lines(string(unified)) {
		// The header of each hunk sets the line numbers.
		n, _ := fmt.Sscanf(text, "@@ -%d,%d +%d", &oldNumber, &length, &newNumber)
		isHunkHeader, isBeforeFirstHunk := n == 3, oldNumber == 0
		if isHunkHeader || isBeforeFirstHunk {
			continue
		}

		shown := maskSecrets(strings.TrimRight(text[1:], "\r\n"), secrets)
		switch text[0] {
		case '-':
			lines = append(lines, Line{Number: oldNumber, Text: shown})
			oldNumber++
		case '+':
			lines = append(lines, Line{Number: newNumber, IsAdded: true, Text: shown})
			newNumber++
		default:
			oldNumber++
			newNumber++
		}
	}

	return lines
}

// maskSecrets hides the given secrets in a text, and also the secret parts of URLs, and anything that has the form of a token.
func maskSecrets(text string, secrets []config.Secret) string {
	for _, secret := range secrets {
		if _, isMail, _ := (config.Notify{URL: secret}).Mail(); !isMail { // Of a mail URL, only the login is secret, and MaskURLs hides that.
			text = strings.ReplaceAll(text, secret.Reveal(), secret.String())
		}
	}
	return token.ReplaceAllString(config.MaskURLs(text), config.Secret("token").String())
}
