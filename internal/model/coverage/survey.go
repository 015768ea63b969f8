// Package coverage says which data of a plain host has no backup. A Survey contains the data that one inspection found, and Terms
// contains what the config says of the host. Only Compare judges the two, so a corrected config needs no new survey.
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

// Roots are the directories in which a survey searches for files.
var Roots = []string{"/srv", "/var/www"}

// Kind says how an item can be backed up.
type Kind string

// The kinds of items. They are stored.
const (
	Database Kind = "database" // A source can dump the item: a database, or a whole server that didn't list its databases.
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

// Item is one thing on a host that contains data.
type Item struct {
	Kind    Kind   `json:"kind"`
	Product string `json:"product,omitempty"`
	// Server distinguishes the servers of one product. It is Debian's name of a PostgreSQL cluster, or a data directory.
	Server   string `json:"server,omitempty"`
	Database string `json:"database,omitempty"`
	// Container is the one Docker container that uses the item. IsGuest is true for an item in any other kind of container.
	Container string `json:"container,omitempty"`
	IsGuest   bool   `json:"is_guest,omitempty"`
	Volume    string `json:"volume,omitempty"`
	// Target is where the container mounts an anonymous volume. Service is the unit of systemd that works in the directory.
	Target  string `json:"target,omitempty"`
	Service string `json:"service,omitempty"`
	// Stack names the stack of Compose whose backup contains the item.
	Stack string `json:"stack,omitempty"`
	// Path is set if an archive of that path saves the item. IsEmpty is true if the path contains no file yet.
	Path    string `json:"path,omitempty"`
	IsEmpty bool   `json:"is_empty,omitempty"`
	IsShare bool   `json:"is_share,omitempty"`
	// IsStopped and IsLocked say why a server couldn't list its databases.
	IsStopped bool `json:"is_stopped,omitempty"`
	IsLocked  bool `json:"is_locked,omitempty"`
}

// key identifies an item of a host's data, such as a directory or a database, from one search of the host to the next.
func (i Item) key() string {
	if i.Kind == Files {
		return cmp.Or(i.anonymousVolumeKey(), i.Path)
	}
	return strings.Join([]string{i.Product, i.Server, i.Container, i.Database}, " ")
}

// anonymousVolumeKey identifies an anonymous Docker volume by its container and its mount point, Target, because the volume's own path
// changes with its container. It returns "" for other items, which have no Target.
func (i Item) anonymousVolumeKey() string {
	if i.Target == "" {
		return ""
	}
	return i.Container + ":" + i.Target
}

// part returns a database or a server as a part of a source, so that it can be compared with sources and named like their parts.
func (i Item) part() source.Part {
	return source.Part{Kind: source.Kind(i.Product), Server: cmp.Or(i.Server, source.ServerIn(i.Container)), Database: i.Database}
}

// Survey is what is known of the data on one host.
type Survey struct {
	Items []Item `json:"items,omitempty"`
	// Links contains the real path of each path that goes through a link.
	Links map[string]string `json:"links,omitempty"`
	// Live contains the data directories of database servers. An archive of those directories would be inconsistent.
	Live []string `json:"live,omitempty"`
	// WhyIncomplete says, as a clause, why the host may have further data. IsUnreachable is true if the host didn't answer at all.
	WhyIncomplete string `json:"doubt,omitempty"`
	IsUnreachable bool   `json:"is_unreachable,omitempty"`

	// Since says, by Item.key, when each item was first found without a backup. IncompleteSince says since when the surveys have been
	// incomplete. After sets both.
	Since           map[string]time.Time `json:"since,omitempty"`
	IncompleteSince time.Time            `json:"doubt_since,omitzero"`
}

// Unreachable is the survey of a host that doesn't answer.
var Unreachable = Survey{WhyIncomplete: "the host is unreachable", IsUnreachable: true}

// Real returns a path with its links resolved, as far as the survey knows them.
func (s Survey) Real(name string) string { return cmp.Or(s.Links[name], name) }

// dateRetention is how long after its first date an item that disappeared is remembered. It doesn't count as new if it returns.
const dateRetention = 30 * 24 * time.Hour

// After completes a new search for data on a host, s, with the earlier search of that host, and returns the result. It adds what s
// couldn't see, such as the databases of a stopped server. If s is incomplete, it keeps all earlier items. It also records since when
// each item has had no backup under the config t (Since), and since when the searches have been incomplete (IncompleteSince).
func (s Survey) After(earlier Survey, t Terms, now time.Time) Survey {
	const maxAhead = 24 * time.Hour // A date that is further in the future comes from a wrong clock.
	validOrNow := func(since time.Time) time.Time {
		if since.IsZero() || since.Sub(now) > maxAhead {
			return now
		}
		return since
	}

	s.Items = withKnownDatabases(s.Items, earlier.Items)
	s.Items = withKnownStacks(s.Items, earlier.Items)
	if s.WhyIncomplete != "" {
		s = s.mergedWith(earlier)
		if !s.IsUnreachable {
			s.IncompleteSince = validOrNow(earlier.IncompleteSince)
		}
	}

	// Recent dates are kept even for items that are gone, because such items may return.
	s.Since = map[string]time.Time{}
	for key, since := range earlier.Since {
		if now.Sub(since) < dateRetention {
			s.Since[key] = since
		}
	}

	// An item that exists has a date only while it has no backup.
	c := comparison{s, t}
	for _, item := range s.Items {
		key := item.key()
		if c.treatmentOf(item) == unprotected {
			s.Since[key] = validOrNow(earlier.Since[key])
		} else {
			delete(s.Since, key)
		}
	}

	return s
}

// withKnownDatabases returns a copy of items in which each server that couldn't list its databases is replaced by the databases that it
// had in the earlier survey, if any.
func withKnownDatabases(items, earlier []Item) (completed []Item) {
	for _, item := range items {
		if databases := earlierDatabases(item, earlier); len(databases) > 0 {
			completed = append(completed, databases...)
		} else {
			completed = append(completed, item)
		}
	}
	return completed
}

// earlierDatabases returns an item for each database that an earlier search of the host found in a server. It returns nil unless the
// item server is a database server that was asked for its databases, and couldn't list them.
func earlierDatabases(server Item, earlier []Item) (databases []Item) {
	isWholeServer := server.Kind == Database && server.Database == ""
	// A server in a container counts only if it is known to be stopped, or to have refused to list its databases.
	wasAsked := server.Container == "" || server.IsStopped || server.IsLocked
	if !isWholeServer || !wasAsked {
		return nil
	}

	for _, old := range earlier {
		if old.Database != "" && server.part().Includes(old.part()) {
			database := server
			database.Database = old.Database
			databases = append(databases, database)
		}
	}
	return databases
}

// withKnownStacks assigns a host's data to the Docker Compose stack whose directory contained it in the earlier search of the host.
// Docker knows nothing of the directories of a stack that is down, but their backup goes on. It changes and returns items.
func withKnownStacks(items, earlier []Item) []Item {
	stackOfDir := map[string]string{}
	for _, old := range earlier {
		if old.Stack != "" {
			// For a database server, Server may be its data directory.
			stackOfDir[cmp.Or(old.Path, old.Server)] = old.Stack
		}
	}

	for i, item := range items {
		isAssigned := item.Stack != "" || item.Container != ""
		if isAssigned || item.IsShare {
			continue
		}

		// The nearest directory decides.
		for _, dir := range withParents(cmp.Or(item.Path, item.Server)) {
			if stack, ok := stackOfDir[dir]; ok {
				items[i].Stack = stack
				break
			}
		}
	}

	return items
}

// MaxItems limits the number of items in a survey.
const MaxItems = 2000

// mergedWith fills up an incomplete search for data on a host with what only the earlier search found. It adds items up to MaxItems,
// the data directories of database servers (Live), and the targets of links.
func (s Survey) mergedWith(earlier Survey) Survey {
	isPresent := map[string]bool{}
	for _, item := range s.Items {
		isPresent[item.key()] = true
	}
	var onlyEarlier []Item
	for _, item := range earlier.Items {
		if !isPresent[item.key()] {
			onlyEarlier = append(onlyEarlier, item)
		}
	}

	s.Items = slices.Concat(s.Items, onlyEarlier)
	s.Items = s.Items[:min(len(s.Items), MaxItems)]
	s.Live = prose.Unique(slices.Concat(s.Live, earlier.Live))

	links := map[string]string{}
	maps.Copy(links, earlier.Links)
	maps.Copy(links, s.Links)
	s.Links = links
	return s
}
