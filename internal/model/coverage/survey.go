// Package coverage says which data of a plain host has no backup. A Survey has the data that one look has found, and Terms have
// what the config says of the host. Only Compare judges the two, so a corrected config needs no new survey.
package coverage

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// Roots are the directories in which a survey looks for files.
var Roots = []string{"/srv", "/var/www"}

// Kind says how an item can be backed up.
type Kind string

// The kinds of items. They are stored.
const (
	Database Kind = "database" // A source can dump the item: a database, or all those of a server that hasn't listed them.
	Server   Kind = "server"   // The item is a server that no source can dump.
	Files    Kind = "files"    // The item is a directory or a file.
	Stack    Kind = "stack"    // Only a find has this kind. It stands for the items of one stack.
)

// These products come in addition to the kinds of package source.
const (
	MongoDB = "mongodb"
	Redis   = "redis"
	Docker  = "docker" // Docker stands for its containers while it is off.
)

// Item is one thing on a host that has data.
type Item struct {
	Kind    Kind   `json:"kind"`
	Product string `json:"product,omitempty"`
	// Server tells the servers of one product apart. It is Debian's name of a PostgreSQL cluster, or a data directory.
	Server   string `json:"server,omitempty"`
	Database string `json:"database,omitempty"`
	// Container is the one container of Docker that has the item. IsGuest is true in any other kind of container.
	Container string `json:"container,omitempty"`
	IsGuest   bool   `json:"is_guest,omitempty"`
	Volume    string `json:"volume,omitempty"`
	// Target is where the container mounts an anonymous volume. Service is the unit of systemd that works in the directory.
	Target  string `json:"target,omitempty"`
	Service string `json:"service,omitempty"`
	// Stack names the stack of Compose whose backup has the item.
	Stack string `json:"stack,omitempty"`
	// Path is set if an archive of that path saves the item. IsEmpty is true if the path has no file yet.
	Path    string `json:"path,omitempty"`
	IsEmpty bool   `json:"is_empty,omitempty"`
	IsShare bool   `json:"is_share,omitempty"`
	// IsStopped and IsLocked say why a server couldn't list its databases.
	IsStopped bool `json:"is_stopped,omitempty"`
	IsLocked  bool `json:"is_locked,omitempty"`
}

// key identifies an item from one survey to the next.
func (i Item) key() string {
	if i.Kind == Files {
		return cmp.Or(i.anonymous(), i.Path)
	}
	return strings.Join([]string{i.Product, i.Server, i.Container, i.Database}, " ")
}

// anonymous identifies an anonymous volume, whose path changes with its container. It is "" for other items.
func (i Item) anonymous() string {
	if i.Target == "" {
		return ""
	}
	return i.Container + ":" + i.Target
}

func (i Item) part() source.Part {
	return source.Part{Kind: source.Kind(i.Product), Server: cmp.Or(i.Server, source.ServerIn(i.Container)), Database: i.Database}
}

// Survey is what is known of the data on one host.
type Survey struct {
	Items []Item `json:"items,omitempty"`
	// Links has the real path of each path that goes through a link.
	Links map[string]string `json:"links,omitempty"`
	// Live has the data directories of database servers. An archive of those would be torn.
	Live []string `json:"live,omitempty"`
	// WhyIncomplete says, as a clause, why the host may have further data. IsUnreachable is true if the host didn't answer at all.
	WhyIncomplete string `json:"doubt,omitempty"`
	IsUnreachable bool   `json:"is_unreachable,omitempty"`

	// Since has when each item was first found without a backup, and IncompleteSince when the doubt began. After sets both.
	Since           map[string]time.Time `json:"since,omitempty"`
	IncompleteSince time.Time            `json:"doubt_since,omitzero"`
}

// Unreachable is the survey of a host that doesn't answer.
var Unreachable = Survey{WhyIncomplete: "the host is unreachable", IsUnreachable: true}

// Real returns what a path leads to.
func (s Survey) Real(path string) string { return cmp.Or(s.Links[path], path) }

// remembered is how long an item that comes and goes is no news.
const remembered = 30 * 24 * time.Hour

// After returns a new survey as the successor of an earlier one. A survey with a doubt forgets nothing.
func (s Survey) After(earlier Survey, t Terms, now time.Time) Survey {
	dated := func(since time.Time) time.Time { // A time far ahead comes from a wrong clock.
		if since.IsZero() || since.Sub(now) > newFor {
			return now
		}
		return since
	}

	s.Items = withKnownStacks(withKnownDatabases(s.Items, earlier.Items), earlier.Items)
	if s.WhyIncomplete != "" {
		s = s.with(earlier)
	}
	if s.WhyIncomplete != "" && !s.IsUnreachable {
		s.IncompleteSince = dated(earlier.IncompleteSince)
	}

	s.Since = map[string]time.Time{}
	for key, since := range earlier.Since {
		if now.Sub(since) < remembered {
			s.Since[key] = since
		}
	}

	for _, item := range s.Items {
		delete(s.Since, item.key())
		if (comparison{s, t}).treatmentOf(item) == lacking {
			s.Since[item.key()] = dated(earlier.Since[item.key()])
		}
	}

	return s
}

// withKnownDatabases replaces each server that can't list its databases by those that it had before.
func withKnownDatabases(items, earlier []Item) (all []Item) {
	for _, item := range items {
		count := len(all)
		wasAsked := item.Container == "" || item.IsStopped || item.IsLocked
		if server := item; item.Kind == Database && item.Database == "" && wasAsked {
			for _, old := range earlier {
				if old.Database != "" && item.part().Includes(old.part()) {
					server.Database = old.Database
					all = append(all, server)
				}
			}
		}

		if len(all) == count {
			all = append(all, item)
		}
	}

	return all
}

// withKnownStacks leaves the folders of a stack that is down to that stack. Docker knows nothing of them, but their backup goes on.
func withKnownStacks(items, earlier []Item) []Item {
	stacks := map[string]string{}
	for _, old := range earlier {
		if old.Stack != "" {
			stacks[cmp.Or(old.Path, old.Server)] = old.Stack
		}
	}

	for i, item := range items {
		for _, above := range upwards(cmp.Or(item.Path, item.Server)) {
			if items[i].Stack == "" && item.Container == "" && !item.IsShare {
				items[i].Stack = stacks[above]
			}
		}
	}

	return items
}

// MaxItems is how many items a survey has.
const MaxItems = 2000

// with adds what only an earlier survey has.
func (s Survey) with(earlier Survey) Survey {
	known := map[string]bool{}
	for _, item := range s.Items {
		known[item.key()] = true
	}

	s.Items = slices.Concat(s.Items, slices.DeleteFunc(slices.Clone(earlier.Items), func(i Item) bool { return known[i.key()] }))
	s.Items = s.Items[:min(len(s.Items), MaxItems)]
	s.Live = prose.Unique(slices.Concat(s.Live, earlier.Live))
	links := map[string]string{}
	maps.Copy(links, earlier.Links)
	maps.Copy(links, s.Links)
	s.Links = links
	return s
}
