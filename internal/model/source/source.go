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
	// Names has databases, paths or stacks. It is empty for all databases or stacks.
	Names   []string `json:"names,omitempty"`
	Exclude []string `json:"exclude,omitempty"`
	// On has hosts and role:NAME. It is empty for all hosts.
	On []string `json:"on,omitempty"`
	// Container is the name of the container in which the server runs. It is empty for the host's own servers.
	Container string `json:"container,omitempty"`
	// SkipShares keeps the mounts of file servers out of a source of paths.
	SkipShares bool `json:"skip_shares,omitempty"`
	// Incremental sends the files to restic. Repository is then the address in the config, without a password.
	Incremental bool   `json:"incremental,omitempty"`
	Repository  string `json:"repository,omitempty"`
}

// IsOn reports whether a host with some roles has the source.
func (s Source) IsOn(host string, roles []string) bool {
	return len(s.On) == 0 || slices.ContainsFunc(s.On, func(word string) bool {
		role, isRole := strings.CutPrefix(word, "role:")
		return word == host || (isRole && slices.Contains(roles, role))
	})
}

// Covers reports whether a part belongs to the source.
func (s Source) Covers(p Part) bool {
	switch {
	case s.Kind == Compose:
		return s.HasStack(p.Stack) || p.Kind == Compose && p.Stack == ""
	case !s.Kind.StandsFor(p.Kind), s.Container != p.Container():
		return false
	case !s.Kind.HasServers():
		return slices.Equal(s.Names, p.Paths)
	case p.Database == "":
		return true
	}

	isExcluded := slices.ContainsFunc(s.Exclude, func(pattern string) bool {
		matches, _ := path.Match(pattern, p.Database) // The config has checked the pattern.
		return matches
	})

	return !isExcluded && (len(s.Names) == 0 || slices.Contains(s.Names, p.Database))
}

// Scope returns the part that stands for all data of the source.
func (s Source) Scope() Part {
	if s.Kind == Paths {
		return Part{Kind: Paths, Paths: s.Names}
	}
	return Part{Kind: s.Kind, Server: ServerIn(s.Container)}
}

// Named returns the parts that the config alone tells. They have a server only in a container. A stack may have retired, so only its
// host can tell of it.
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
	// Stack names the stack to which the part belongs. The paths of a stack may differ from night to night.
	Stack  string `json:"stack,omitempty"`
	Layout Layout `json:"layout,omitzero"`
	// Snapshot is set if restic has the files. A series may have both archives and snapshots.
	Snapshot *Snapshot `json:"snapshot,omitempty"`
}

// Lasting returns the part without what may change within its series.
func (p Part) Lasting() Part {
	if p.Kind == Compose {
		return Part{Kind: Compose, Stack: p.Stack}
	}
	p.Stack, p.Layout = "", Layout{}
	p.Snapshot = nil
	return p
}

// Includes reports whether another part is this one, or belongs to it. What this part leaves empty fits everything,
// but a part without a server fits no container.
func (p Part) Includes(other Part) bool {
	fits := func(own, theirs string) bool { return own == "" || own == theirs }
	if p.Kind == Compose {
		return (other.Kind == Compose || other.Stack != "") && fits(p.Stack, other.Stack)
	}
	return p.Kind.StandsFor(other.Kind) && fits(p.Server, other.Server) && fits(p.Database, other.Database) &&
		slices.Equal(p.Paths, other.Paths) && p.Container() == other.Container()
}

// Name returns the part's name for people. The backups of a series have the same name, so its form must never change.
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
		for _, one := range p.Paths {
			paths = append(paths, Quoted(one))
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

// Ending returns the end of the name of the part's file.
func (p Part) Ending() string {
	if p.Accounts {
		return p.Kind.Traits().AccountsEnding
	}
	if p.Snapshot != nil {
		return ReceiptEnding
	}
	return p.Kind.Traits().Ending
}

var plainName = regexp.MustCompile(`^[A-Za-z0-9_/][A-Za-z0-9_/.-]*$`)

// Quoted returns the name of a database or a path as a message can show it. Different names stay different.
func Quoted(name string) string {
	if plainName.MatchString(name) {
		return name
	}
	return strings.ReplaceAll(strconv.Quote(name), "`", `\x60`)
}

// Present returns the parts that a host's sources have, as far as the parts of its last backup tell. What the config has gained
// since then is added, as Named returns it.
func Present(sources []Source, last []Part) []Part {
	parts := slices.DeleteFunc(slices.Clone(last), func(p Part) bool {
		return !slices.ContainsFunc(sources, func(s Source) bool { return s.Covers(p) })
	})
	for _, s := range sources {
		for _, named := range s.Named() {
			if !slices.ContainsFunc(parts, named.Includes) {
				parts = append(parts, named)
			}
		}
	}

	return parts
}
