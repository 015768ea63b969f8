// Package source describes the data of plain hosts that alsbot backs up by itself: databases, paths and the stacks of Compose.
package source

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// MaxSeries is how many series one run backs up.
const MaxSeries = 1000

// MaxCounted is how many rows of each table count where two databases are compared.
const MaxCounted = 10000

// Source is one entry of backup.sources.
type Source struct {
	Kind Kind `json:"kind"`
	// Names contains databases, paths or stacks. It is empty for all databases or stacks.
	Names   []string `json:"names,omitempty"`
	Exclude []string `json:"exclude,omitempty"`
	// On contains hosts and role:NAME. It is empty for all hosts.
	On []string `json:"on,omitempty"`
	// Container is the name of the container in which the server runs. It is empty for the host's own servers.
	Container string `json:"container,omitempty"`
	// SkipShares keeps the mounts of file servers out of a source of paths.
	SkipShares bool `json:"skip_shares,omitempty"`
	// Incremental sends the files to restic. Repository is then the address in the config, without a password.
	Incremental bool   `json:"incremental,omitempty"`
	Repository  string `json:"repository,omitempty"`
}

// IsOn reports whether the source applies to a host with some roles.
func (s Source) IsOn(host string, roles []string) bool {
	if len(s.On) == 0 {
		return true
	}

	return slices.ContainsFunc(s.On, func(word string) bool {
		role, isRole := strings.CutPrefix(word, "role:")
		matchesRole := isRole && slices.Contains(roles, role)
		return word == host || matchesRole
	})
}

// Covers reports whether this entry of backup.sources asks for a part: a database, a server's accounts, a list of paths or a Compose stack.
// An entry for stacks also covers the databases in those stacks.
func (s Source) Covers(p Part) bool {
	switch {
	case s.Kind == Compose:
		standsForAllStacks := p.Kind == Compose && p.Stack == ""
		return standsForAllStacks || s.HasStack(p.Stack)
	case !s.Kind.StandsFor(p.Kind), s.Container != p.Container():
		return false
	case !s.Kind.HasServers():
		return slices.Equal(s.Names, p.Paths)
	case p.Database == "": // The part is a server's accounts, or stands for the whole server.
		return true
	}

	isExcluded := slices.ContainsFunc(s.Exclude, func(pattern string) bool {
		matches, _ := path.Match(pattern, p.Database) // The config checked the pattern.
		return matches
	})
	return !isExcluded && s.selects(p.Database)
}

// selects reports whether the source's Names include a database or a stack. A source without Names selects all of them.
func (s Source) selects(name string) bool {
	return len(s.Names) == 0 || slices.Contains(s.Names, name)
}

// Scope returns the part that stands for all data of the source.
func (s Source) Scope() Part {
	if s.Kind == Paths {
		return Part{Kind: Paths, Paths: s.Names}
	}
	return Part{Kind: s.Kind, Server: ServerIn(s.Container)}
}

// Named returns the databases or paths of this entry of backup.sources, as far as the config alone shows them, without inspecting a host.
// An entry for all databases gives one part that stands for them all. Server is set only for a container. An entry for Compose stacks
// gives nothing, because a stack may have been retired, and only its host can show that.
func (s Source) Named() (parts []Part) {
	switch {
	case s.Kind == Compose:
		return nil
	case s.Kind == Paths, len(s.Names) == 0:
		return []Part{s.Scope()}
	}

	for _, name := range s.Names {
		parts = append(parts, Part{Kind: s.Kind, Server: ServerIn(s.Container), Database: name})
	}
	return parts
}

// Part is what one backup file holds: a database, the accounts of a database server, the paths of a source, or the files of a stack.
// A part with none of these stands for the databases of a server, or for the stacks of a host, that couldn't be listed.
type Part struct {
	Kind     Kind     `json:"kind"`
	Server   string   `json:"server,omitempty"` // Server is Debian's name of a PostgreSQL cluster, such as 15/main, or docker/NAME.
	Database string   `json:"database,omitempty"`
	Accounts bool     `json:"accounts,omitempty"`
	Paths    []string `json:"paths,omitempty"`
	// Stack names the stack to which the part belongs. The paths of a stack may differ from one backup to the next.
	Stack  string `json:"stack,omitempty"`
	Layout Layout `json:"layout,omitzero"`
	// Snapshot is set if restic stores the files. A series may have both archives and snapshots.
	Snapshot *Snapshot `json:"snapshot,omitempty"`
}

// Identity returns only the fields that say which database, paths or Compose stack is backed up. They are equal in all backups of that
// data. It drops the fields that may change from one backup to the next.
func (p Part) Identity() Part {
	if p.Kind == Compose {
		return Part{Kind: Compose, Stack: p.Stack}
	}
	p.Stack, p.Layout = "", Layout{}
	p.Snapshot = nil
	return p
}

// Includes reports whether the data of another part is this part's, or belongs to it, as a database belongs to its server or its Compose
// stack. A server, database or stack that this part leaves empty matches any, but a part without a server matches no container.
func (p Part) Includes(other Part) bool {
	matches := func(own, theirs string) bool { return own == "" || own == theirs }
	if p.Kind == Compose {
		belongsToStack := other.Kind == Compose || other.Stack != ""
		return belongsToStack && matches(p.Stack, other.Stack)
	}
	if !p.Kind.StandsFor(other.Kind) {
		return false
	}

	matchesServer := matches(p.Server, other.Server) && p.Container() == other.Container()
	return matchesServer && matches(p.Database, other.Database) && slices.Equal(p.Paths, other.Paths)
}

// Name returns the name of the backed-up data for people, such as "shop (PostgreSQL 15/main)", "stack blog" or "/srv + /home".
// All backups of the same data are matched by this name, so its form must never change.
func (p Part) Name() string {
	server := strings.TrimSpace(p.Kind.Title() + " " + p.Server)
	if p.Container() != "" {
		server = p.Kind.Title() + " in " + p.Container()
	}

	switch {
	case p.Kind == Compose && p.Stack == "":
		return "Compose stacks"
	case p.Kind == Compose:
		return StackName(p.Stack)
	case !p.Kind.HasServers():
		var paths []string
		for _, name := range p.Paths {
			paths = append(paths, Quoted(name))
		}
		return strings.Join(paths, " + ")
	case p.Accounts:
		return p.Unit() + "s of " + server
	case p.Database == "":
		return server
	}

	return Quoted(p.Database) + " (" + server + ")"
}

// Unit returns the noun for what is counted in the part.
func (p Part) Unit() string {
	if p.Accounts {
		return p.Kind.Traits().Account
	}
	return p.Kind.Traits().Unit
}

var plainName = regexp.MustCompile(`^[A-Za-z0-9_/][A-Za-z0-9_/.-]*$`)

// Quoted returns the name of a database or a path as a message can show it. Different names stay different.
func Quoted(name string) string {
	if plainName.MatchString(name) {
		return name
	}
	return strings.ReplaceAll(strconv.Quote(name), "`", `\x60`)
}

// Present returns the databases and sets of files that a host is believed to back up now, without inspecting the host. last contains those
// of its last backup. They count if an entry of backup.sources still covers them. So does what the config names, and that backup didn't
// have.
func Present(sources []Source, last []Part) (parts []Part) {
	for _, part := range last {
		isCovered := slices.ContainsFunc(sources, func(s Source) bool { return s.Covers(part) })
		if isCovered {
			parts = append(parts, part)
		}
	}

	for _, s := range sources {
		for _, named := range s.Named() {
			if !slices.ContainsFunc(parts, named.Includes) {
				parts = append(parts, named)
			}
		}
	}

	return parts
}
