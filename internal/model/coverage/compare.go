package coverage

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// Find is data that has no backup.
type Find struct {
	Item
	// Databases has those of the item's server that have no backup.
	Databases []string
	Hosts     []string
	// Source would back the data up. It has no kind if no source can.
	Source source.Source
	// Since is when the newest part of the data was found. It is zero for data that the last survey hasn't counted as a find.
	Since       time.Time
	hasDatabase bool // The find is a stack with a running database server.
}

// newFor is how long a host may be unsearchable before that needs a person.
const newFor = 24 * time.Hour

// IsLasting reports whether the find has a running database.
func (f Find) IsLasting() bool { return f.Kind == Database && !f.IsStopped || f.hasDatabase }

// include dates a find by another part of its data.
func (f *Find) include(since time.Time) {
	if since.IsZero() || !f.Since.IsZero() && since.After(f.Since) {
		f.Since = since
	}
}

// Compare returns the data of a host that has no backup, and the data that the config leaves out on purpose.
func Compare(host string, s Survey, t Terms) (finds []Find, leftOut []Item) {
	c := comparison{s, t}
	for _, item := range s.Items {
		switch c.treatmentOf(item) {
		case lacking:
			finds = append(finds, Find{Item: item, Since: s.Since[item.key()]})
		case waived:
			leftOut = append(leftOut, item)
		case saved:
		}
	}

	finds = c.joinFiles(joinDatabases(joinStacks(finds)))
	for i := range finds {
		finds[i].Hosts = []string{host}
		finds[i].Source = c.sourceFor(finds[i], leftOut)
		finds[i].Source.On = finds[i].Hosts
	}

	return finds, leftOut
}

// Archived returns the files of a host that the archives of its sources have.
func Archived(s Survey, t Terms) []Item {
	c := comparison{s, t}
	return slices.DeleteFunc(slices.Clone(s.Items), func(i Item) bool {
		return i.Path == "" || i.IsShare || c.needsNoArchive(c.Real(i.Path)) || c.treatmentOf(i) != saved
	})
}

// ExcludedFromStacks returns the patterns with which a source of stacks leaves out what a pattern of backup.ignore names.
func ExcludedFromStacks(s Survey, pattern string) []string {
	t := Terms{Ignore: []string{pattern}}
	_, leftOut := Compare("", s, t)
	return comparison{s, t}.ignoredInStacks(leftOut)
}

type comparison struct {
	Survey
	Terms
}

// treatment is what the config does with an item. Of several fates, the highest counts.
type treatment int

const (
	lacking treatment = iota
	waived
	saved
)

func (c comparison) treatmentOf(item Item) treatment {
	if item.Kind == Files && c.needsNoArchive(c.Real(item.Path)) {
		return saved
	}

	best := lacking
	if slices.ContainsFunc(c.Ignore, func(pattern string) bool { return c.ignores(pattern, item) }) {
		best = waived
	}

	for _, s := range c.Sources {
		switch {
		case s.Kind == source.Compose:
			best = max(best, c.treatmentInStack(s, item))
		case !s.Kind.HasServers():
			best = max(best, c.treatmentInArchive(s, item))
		case item.Kind != Database, item.Container != s.Container, item.Database == "" && len(s.Names) > 0:
		case s.Covers(item.part()):
			return saved
		case len(s.Names) == 0 && s.Kind.StandsFor(item.part().Kind):
			best = max(best, waived)
		}
	}

	return best
}

// needsNoArchive reports whether a real path has alsbot's own files, or those of a server, which is an item by itself.
func (c comparison) needsNoArchive(real string) bool {
	return slices.ContainsFunc(c.Own, func(own string) bool { return c.Real(own) == real }) ||
		slices.ContainsFunc(c.Live, func(live string) bool { return source.IsWithin(real, live) })
}

func (c comparison) ignores(pattern string, item Item) bool {
	names := []string{item.Database, item.Server, item.Container, item.Volume, item.Service}
	if path.IsAbs(pattern) {
		names = slices.Concat(upwards(item.Server), upwards(item.Path), upwards(c.Real(item.Path)))
	}
	product := source.Kind(strings.ToLower(pattern))
	return namesStack(pattern, item.Stack) || string(product) == item.Product || product.HasServers() && product.StandsFor(item.part().Kind) ||
		slices.ContainsFunc(names, func(name string) bool { return matches(pattern, name) || name == c.Real(pattern) })
}

// namesStack reports whether a pattern of backup.ignore stands for a whole stack.
func namesStack(pattern, stack string) bool {
	return stack != "" && source.IsStackPattern(pattern) && matches(pattern, source.StackName(stack))
}

// treatmentInArchive compares real paths, because an archive has only the link if a link is below one of its paths.
func (c comparison) treatmentInArchive(s source.Source, item Item) treatment {
	real := c.Real(item.Path)
	if !slices.ContainsFunc(s.Names, func(name string) bool { return source.IsWithin(real, c.Real(name)) }) {
		return lacking
	}
	if s.ExcludedBy(real) != "" || real != item.Path && s.ExcludedBy(item.Path) != "" {
		return waived
	}
	if s.SkipShares && item.IsShare {
		return lacking
	}

	return saved
}

// treatmentInStack leaves the databases of a container to the source that names it.
func (c comparison) treatmentInStack(s source.Source, item Item) treatment {
	isNamed := func(other source.Source) bool { return other.Container == item.Container }
	switch {
	case item.Kind == Database && slices.ContainsFunc(c.Sources, isNamed):
		return lacking
	case s.HasStack(item.Stack) && (item.Path == "" || s.ExcludedBy(c.Real(item.Path)) == ""):
		return saved
	case item.Stack != "" && (len(s.Names) == 0 || slices.Contains(s.Names, item.Stack)):
		return waived
	}
	return lacking
}

// joinStacks makes one find of all that a stack has. The databases that a source of their container leaves out stay apart.
func joinStacks(all []Find) (joined []Find) {
	stacks := map[string]int{}
	for _, f := range all {
		if f.Stack == "" || f.Database != "" {
			f.Stack = ""
			joined = append(joined, f)
			continue
		}

		if _, isKnown := stacks[f.Stack]; !isKnown {
			stacks[f.Stack] = len(joined)
			joined = append(joined, Find{Kind: Stack, Stack: f.Stack, Since: f.Since})
		}

		whole := &joined[stacks[f.Stack]]
		whole.include(f.Since)
		whole.hasDatabase = whole.hasDatabase || f.IsLasting()
	}

	return joined
}

// joinDatabases makes one find of the databases of each server.
func joinDatabases(all []Find) (joined []Find) {
	servers := map[Item]int{}
	for _, f := range all {
		if f.Database == "" {
			joined = append(joined, f)
			continue
		}

		name := f.Database
		f.Database = ""
		if _, isKnown := servers[f.Item]; !isKnown {
			servers[f.Item] = len(joined)
			joined = append(joined, f)
		}

		server := &joined[servers[f.Item]]
		server.Databases = append(server.Databases, name)
	}

	return joined
}

// fewEntries is how many finds in a root are named one by one.
const fewEntries = 5

// joinFiles leaves only the highest of the directories that contain each other. A root stands for many finds in it.
// A share stays apart from the local directory above it, because one host is enough to back it up.
func (c comparison) joinFiles(all []Find) (joined []Find) {
	for _, root := range Roots {
		inside := slices.DeleteFunc(slices.Clone(all), func(f Find) bool { return f.Kind != Files || path.Dir(c.Real(f.Path)) != c.Real(root) })
		if len(inside) > fewEntries {
			all = append(all, Find{Kind: Files, Path: root, Since: inside[0].Since})
		}
	}

	byPath := map[string]int{}
	for i, f := range slices.Backward(all) {
		if f.Kind == Files {
			byPath[c.Real(f.Path)] = i
		}
	}

	isHighest := make([]bool, len(all))
	for i, f := range all {
		highest := i
		for _, above := range upwards(c.Real(f.Path)) {
			if k, found := byPath[above]; found && (!f.IsShare || all[k].IsShare) {
				highest = k
			}
		}
		all[highest].include(f.Since)
		isHighest[highest] = true
	}

	for i, f := range all {
		if isHighest[i] {
			joined = append(joined, f)
		}
	}

	return joined
}

// sourceFor returns the source that backs up a find. It excludes shares, and what has another source, is left out, or would be torn.
func (c comparison) sourceFor(f Find, leftOut []Item) (s source.Source) {
	switch item := f.Item; {
	case item.Kind == Database: // A source that names an empty database would fail, so the offer is for all if possible.
		s.Kind, s.Container = item.part().Kind, item.Container
		for _, other := range leftOut {
			switch {
			case other.Kind != Database || other.Product != item.Product || other.Container != item.Container:
			case other.Server != item.Server: // A source can't exclude a server.
				return source.Source{Kind: s.Kind, Names: f.Databases}
			default:
				s.Exclude = append(s.Exclude, source.Literal(other.Database))
			}
		}
	case item.Kind == Stack:
		s = source.Source{Kind: source.Compose, Exclude: c.ignoredInStacks(leftOut)}
	case item.Path != "" && !item.IsEmpty:
		s = c.archiveFor(item, leftOut)
	}

	s.Exclude = prose.Unique(s.Exclude)
	return s
}

// RootOf returns the root whose archive would have a path, or "".
func (s Survey) RootOf(name string) string {
	for _, root := range Roots {
		isShare := slices.ContainsFunc(s.Items, func(i Item) bool { return i.IsShare && source.IsWithin(s.Real(name), s.Real(i.Path)) })
		if source.IsWithin(s.Real(name), s.Real(root)) && !isShare {
			return root
		}
	}
	return ""
}

// archiveFor returns the source of paths for an item. It takes a root whole, so that a new site has a backup from its first night.
func (c comparison) archiveFor(item Item, leftOut []Item) source.Source {
	root := c.RootOf(item.Path)
	if slices.ContainsFunc(c.Own, func(own string) bool { return source.IsWithin(root, own) }) { // The copies lie directly in the root.
		root = ""
	}

	top := cmp.Or(root, item.Path)
	s := source.Source{Kind: source.Paths, Names: []string{top}, SkipShares: root != ""}
	// Paths has patterns too, and leftOut has what those match.
	others := slices.DeleteFunc(c.Paths(), func(name string) bool { return strings.ContainsAny(name, "*?") })
	for _, other := range leftOut {
		others = append(others, other.Path)
	}

	for _, other := range c.Items {
		if other.IsShare && !item.IsShare && !s.SkipShares {
			others = append(others, other.Path)
		}
	}

	s.Exclude = c.Below(top, append(others, c.Live...))
	return s
}

// Below returns the patterns of exclude for those of some paths that are below a directory.
func (s Survey) Below(top string, paths []string) (patterns []string) {
	for _, other := range paths {
		if rest, isBelow := strings.CutPrefix(s.Real(other), s.Real(top)+"/"); isBelow {
			patterns = append(patterns, source.Literal(top+"/"+rest))
		}
	}
	return patterns
}

// ignoredInStacks returns the patterns of exclude for the stacks, and for their files, that backup.ignore names.
func (c comparison) ignoredInStacks(leftOut []Item) (patterns []string) {
	for _, item := range leftOut {
		isWhole := slices.ContainsFunc(c.Ignore, func(pattern string) bool { return namesStack(pattern, item.Stack) })
		if item.Stack != "" && !isWhole && item.Path != "" && item.Target == "" {
			patterns = append(patterns, source.Literal(c.Real(item.Path)))
		}
	}

	for _, pattern := range c.Ignore {
		isInStack := func(i Item) bool { return i.Stack != "" && source.IsWithin(pattern, i.Path) }
		if source.IsStackPattern(pattern) || slices.ContainsFunc(c.Items, isInStack) {
			patterns = append(patterns, pattern)
		}
	}

	return patterns
}
