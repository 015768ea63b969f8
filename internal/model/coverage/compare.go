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
	// Databases contains the databases of the item's server that have no backup.
	Databases []string
	Hosts     []string
	// Source is a source that would back the data up. Its Kind is empty if no source can.
	Source source.Source
	// Since is when the newest part of the data was found. It is zero for data that the last survey didn't count as a find.
	Since       time.Time
	hasDatabase bool // The find is a stack with a running database server.
}

// maxUnsearched is how long a host may be unsearchable before that needs a person.
const maxUnsearched = 24 * time.Hour

// HasRunningDatabase reports whether the find is a running database server, or a stack that contains one.
func (f Find) HasRunningDatabase() bool {
	isRunningDatabase := f.Kind == Database && !f.IsStopped
	return isRunningDatabase || f.hasDatabase
}

// takeNewerDate is for merging two finds of data without a backup. It sets Since, the time of discovery, to that of the other find if
// that is newer. The zero time counts as the newest, because it marks data that no search has dated yet.
func (f *Find) takeNewerDate(since time.Time) {
	if f.Since.IsZero() {
		return
	}
	if since.IsZero() || since.After(f.Since) {
		f.Since = since
	}
}

// Compare returns the data of a host that has no backup (finds), and the data that the config leaves out on purpose. s is the data that
// a search found on the host, and t is what the config backs up or ignores there. Each find has a suggested entry for backup.sources.
func Compare(host string, s Survey, t Terms) (finds []Find, leftOut []Item) {
	c := comparison{s, t}
	for _, item := range s.Items {
		switch c.treatmentOf(item) {
		case unprotected:
			finds = append(finds, Find{Item: item, Since: s.Since[item.key()]})
		case excluded:
			leftOut = append(leftOut, item)
		case backedUp:
		}
	}

	// Related data is reported as one find: a Compose stack, the databases of a server, or a tree of directories.
	finds = joinStacks(finds)
	finds = joinDatabases(finds)
	finds = c.joinFiles(finds)
	for i := range finds {
		finds[i].Hosts = []string{host}
		finds[i].Source = c.sourceFor(finds[i], leftOut)
		finds[i].Source.On = finds[i].Hosts
	}

	return finds, leftOut
}

// Archived returns the directories and files of a host that the config's backups put into archives. s is the data that a search found
// on the host, and t is the host's backup config. It leaves out network shares, alsbot's own files and the files of database servers.
func Archived(s Survey, t Terms) (archived []Item) {
	c := comparison{s, t}
	for _, item := range s.Items {
		hasLocalFiles := item.Path != "" && !item.IsShare
		if !hasLocalFiles || c.needsNoArchive(c.Real(item.Path)) {
			continue
		}
		if c.treatmentOf(item) == backedUp {
			archived = append(archived, item)
		}
	}
	return archived
}

// ExcludedFromStacks translates a pattern of backup.ignore into the `exclude` patterns that leave the same data out of a backup of
// Docker Compose stacks. s is the data that a search found on the host.
func ExcludedFromStacks(s Survey, pattern string) []string {
	t := Terms{Ignore: []string{pattern}}
	_, leftOut := Compare("", s, t)
	return comparison{s, t}.ignoredInStacks(leftOut)
}

// comparison is the survey of one host, together with what the config says of that host.
type comparison struct {
	Survey
	Terms
}

// treatment is what the config does with an item. If several sources or patterns apply, the highest treatment counts.
type treatment int

const (
	unprotected treatment = iota // The item has no backup.
	excluded                     // The config leaves the item out on purpose.
	backedUp                     // A source backs the item up, or the item needs no backup of its own.
)

// treatmentOf says whether the config backs up an item of a host's data, such as a database or a directory, leaves it out on purpose,
// or overlooks it. If backup.ignore and the entries of backup.sources disagree, backedUp beats excluded, which beats unprotected.
func (c comparison) treatmentOf(item Item) treatment {
	// alsbot's own backups and the files of a database server need no backup as files.
	if item.Kind == Files && c.needsNoArchive(c.Real(item.Path)) {
		return backedUp
	}

	best := unprotected
	ignoresItem := func(pattern string) bool { return c.ignores(pattern, item) }
	if slices.ContainsFunc(c.Ignore, ignoresItem) {
		best = excluded
	}

	for _, s := range c.Sources {
		switch {
		case s.Kind == source.Compose:
			best = max(best, c.treatmentInStack(s, item))
		case s.Kind.HasServers(): // The entry dumps databases.
			best = max(best, treatmentInDump(s, item))
		default:
			best = max(best, c.treatmentInArchive(s, item))
		}
	}

	return best
}

// needsNoArchive reports whether a path needs no backup as files. That is true of alsbot's own directories of backups (Own), and of the
// data directories of database servers (Live), whose backup is judged separately. realPath must have its links resolved.
func (c comparison) needsNoArchive(realPath string) bool {
	isOwnDir := slices.ContainsFunc(c.Own, func(dir string) bool { return c.Real(dir) == realPath })
	isInDataDir := slices.ContainsFunc(c.Live, func(dir string) bool { return source.IsWithin(realPath, dir) })
	return isOwnDir || isInDataDir
}

// ignores reports whether a pattern of backup.ignore names an item of a host's data, such as a database or a directory. It can name the
// item's Compose stack, its product such as "redis", one of its names, or a directory that contains it.
func (c comparison) ignores(pattern string, item Item) bool {
	if namesStack(pattern, item.Stack) {
		return true
	}

	product := source.Kind(strings.ToLower(pattern))
	namesEquivalentProduct := product.HasServers() && product.StandsFor(item.part().Kind) // for example MySQL and MariaDB
	if string(product) == item.Product || namesEquivalentProduct {
		return true
	}

	names := []string{item.Database, item.Server, item.Container, item.Volume, item.Service}
	if path.IsAbs(pattern) {
		names = slices.Concat(withParents(item.Server), withParents(item.Path), withParents(c.Real(item.Path)))
	}
	return slices.ContainsFunc(names, func(name string) bool { return matches(pattern, name) || name == c.Real(pattern) })
}

// namesStack reports whether a pattern of backup.ignore, such as "stack shop", stands for the whole Docker Compose stack with this name.
func namesStack(pattern, stack string) bool {
	if stack == "" {
		return false
	}
	return source.IsStackPattern(pattern) && matches(pattern, source.StackName(stack))
}

// treatmentInDump says whether s, an entry of backup.sources that dumps databases, backs up an item of a host's data. The result is
// excluded if the entry leaves the item out on purpose, and unprotected if the entry isn't about the item.
func treatmentInDump(s source.Source, item Item) treatment {
	if item.Kind != Database || item.Container != s.Container {
		return unprotected
	}

	// An item without a Database stands for a whole server, which a source of named databases doesn't cover.
	takesAllDatabases := len(s.Names) == 0
	switch {
	case item.Database == "" && !takesAllDatabases:
		return unprotected
	case s.Covers(item.part()):
		return backedUp
	case takesAllDatabases && s.Kind.StandsFor(item.part().Kind): // Only the source's `exclude` leaves the database out.
		return excluded
	}
	return unprotected
}

// treatmentInArchive says whether s, an entry of backup.sources that archives paths, backs up an item of a host's data, excludes it on
// purpose, or isn't about it. It resolves links first, because for a link below one of the entry's paths, the archive contains only the
// link and not its target.
func (c comparison) treatmentInArchive(s source.Source, item Item) treatment {
	realPath := c.Real(item.Path)
	containsItem := func(dir string) bool { return source.IsWithin(realPath, c.Real(dir)) }
	if !slices.ContainsFunc(s.Names, containsItem) {
		return unprotected
	}

	if s.ExcludedBy(realPath) != "" {
		return excluded
	}
	goesThroughLink := realPath != item.Path
	if goesThroughLink && s.ExcludedBy(item.Path) != "" {
		return excluded
	}

	// The item is on a network share, which this entry skips.
	if s.SkipShares && item.IsShare {
		return unprotected
	}
	return backedUp
}

// treatmentInStack says whether s, an entry of backup.sources for Docker Compose stacks, backs up an item of a host's data, excludes it
// on purpose, or isn't about it. If any entry names the container of a database, that entry alone decides about the database.
func (c comparison) treatmentInStack(s source.Source, item Item) treatment {
	namesContainer := func(other source.Source) bool { return other.Container == item.Container }
	if item.Kind == Database && slices.ContainsFunc(c.Sources, namesContainer) {
		return unprotected
	}

	if s.HasStack(item.Stack) {
		isPathExcluded := item.Path != "" && s.ExcludedBy(c.Real(item.Path)) != ""
		if !isPathExcluded {
			return backedUp
		}
	}

	// If the entry asks for the item's stack, only its `exclude` can have left out the stack or the path. No names stand for all stacks.
	selectsStack := len(s.Names) == 0 || slices.Contains(s.Names, item.Stack)
	if item.Stack != "" && selectsStack {
		return excluded
	}
	return unprotected
}

// joinStacks merges the finds of data without a backup that belong to one Docker Compose stack, so that the stack is reported once.
// A single database stays a find of its own, because it is left out by an entry of backup.sources that names its container.
func joinStacks(finds []Find) (joined []Find) {
	indexOfStack := map[string]int{}
	for _, f := range finds {
		if f.Stack == "" || f.Database != "" {
			f.Stack = ""
			joined = append(joined, f)
			continue
		}

		if _, isKnown := indexOfStack[f.Stack]; !isKnown {
			indexOfStack[f.Stack] = len(joined)
			joined = append(joined, Find{Kind: Stack, Stack: f.Stack, Since: f.Since})
		}

		stack := &joined[indexOfStack[f.Stack]]
		stack.takeNewerDate(f.Since)
		stack.hasDatabase = stack.hasDatabase || f.HasRunningDatabase()
	}

	return joined
}

// joinDatabases merges the databases without a backup into one find for each server, which lists them in Databases.
// Other finds stay as they are.
func joinDatabases(finds []Find) (joined []Find) {
	indexOfServer := map[Item]int{}
	for _, f := range finds {
		if f.Database == "" {
			joined = append(joined, f)
			continue
		}

		name := f.Database
		// Without the database's name, the item identifies the server.
		f.Database = ""
		if _, isKnown := indexOfServer[f.Item]; !isKnown {
			indexOfServer[f.Item] = len(joined)
			joined = append(joined, f)
		}

		server := &joined[indexOfServer[f.Item]]
		server.Databases = append(server.Databases, name)
	}

	return joined
}

// fewEntries is how many finds directly in a root are reported one by one. If there are more, the root is reported instead.
const fewEntries = 5

// joinFiles shortens a list of data without a backup, by merging each path into the highest listed directory that contains it.
// If a searched directory, such as /var/www, has many finds directly in it, that directory is reported instead of them.
// A network share stays apart from the local directory above it, because one host is enough to back it up.
func (c comparison) joinFiles(finds []Find) (joined []Find) {
	for _, root := range Roots {
		if inside := c.findsDirectlyIn(root, finds); len(inside) > fewEntries {
			finds = append(finds, Find{Kind: Files, Path: root, Since: inside[0].Since})
		}
	}

	// The loop goes backward, so that the first find with a path is the one that stays in the map.
	indexOfPath := map[string]int{}
	for i, f := range slices.Backward(finds) {
		if f.Kind == Files {
			indexOfPath[c.Real(f.Path)] = i
		}
	}

	isHighest := make([]bool, len(finds))
	for i, f := range finds {
		highest := i
		for _, dir := range withParents(c.Real(f.Path)) {
			above, isFind := indexOfPath[dir]
			if !isFind {
				continue
			}
			if isShareInLocalDir := f.IsShare && !finds[above].IsShare; !isShareInLocalDir {
				highest = above
			}
		}
		finds[highest].takeNewerDate(f.Since)
		isHighest[highest] = true
	}

	for i, f := range finds {
		if isHighest[i] {
			joined = append(joined, f)
		}
	}

	return joined
}

// findsDirectlyIn picks, from a list of data without a backup, the files and directories whose parent is dir. It resolves links.
func (c comparison) findsDirectlyIn(dir string, finds []Find) (inside []Find) {
	for _, f := range finds {
		if f.Kind == Files && path.Dir(c.Real(f.Path)) == c.Real(dir) {
			inside = append(inside, f)
		}
	}
	return inside
}

// sourceFor returns the entry of backup.sources to suggest for some data without a backup. Its Kind is empty if no entry can help.
// The entry excludes network shares, the paths of other entries, and leftOut, the data that the config leaves out on purpose.
// It also excludes the files of database servers, whose archive would be inconsistent.
func (c comparison) sourceFor(f Find, leftOut []Item) (s source.Source) {
	switch {
	case f.Kind == Database:
		return dumpFor(f, leftOut)
	case f.Kind == Stack:
		s = source.Source{Kind: source.Compose, Exclude: c.ignoredInStacks(leftOut)}
	case f.Path != "" && !f.IsEmpty:
		s = c.archiveFor(f.Item, leftOut)
	}

	s.Exclude = prose.Unique(s.Exclude)
	return s
}

// dumpFor returns the entry of backup.sources to suggest for databases without a backup. An entry that names an empty database would
// fail. So if possible it takes all databases, and excludes those in leftOut, which the config leaves out on purpose.
func dumpFor(f Find, leftOut []Item) source.Source {
	kind := f.part().Kind
	var exclude []string
	for _, other := range leftOut {
		isOfSameSource := other.Kind == Database && other.Product == f.Product && other.Container == f.Container
		if !isOfSameSource {
			continue
		}
		if other.Server != f.Server { // A source can't exclude a server, so it has to name the databases.
			return source.Source{Kind: kind, Names: f.Databases}
		}
		exclude = append(exclude, source.Literal(other.Database))
	}

	return source.Source{Kind: kind, Container: f.Container, Exclude: prose.Unique(exclude)}
}

// RootOf returns the directory in Roots, such as /var/www, whose archive would contain a path. It returns "" for a path outside those
// directories, or on a network share.
func (s Survey) RootOf(name string) string {
	realPath := s.Real(name)
	isShareWithPath := func(item Item) bool { return item.IsShare && source.IsWithin(realPath, s.Real(item.Path)) }
	if slices.ContainsFunc(s.Items, isShareWithPath) {
		return ""
	}

	for _, root := range Roots {
		if source.IsWithin(realPath, s.Real(root)) {
			return root
		}
	}
	return ""
}

// archiveFor returns the entry of backup.sources to suggest for a directory or file without a backup. For an item in a searched root,
// such as /var/www, it takes the whole root, so that a new site has a backup from its first night. leftOut is the data that the config
// leaves out on purpose, which the entry excludes.
func (c comparison) archiveFor(item Item, leftOut []Item) source.Source {
	root := c.RootOf(item.Path)
	containsRoot := func(ownDir string) bool { return source.IsWithin(root, ownDir) }
	if slices.ContainsFunc(c.Own, containsRoot) { // alsbot's copies lie directly in the root, so no pattern could exclude them.
		root = ""
	}

	top := cmp.Or(root, item.Path)
	s := source.Source{Kind: source.Paths, Names: []string{top}, SkipShares: root != ""}

	// Paths returns what the config already backs up or ignores, and alsbot's own directories. Its patterns are dropped, because leftOut
	// contains the items that they match.
	isPattern := func(name string) bool { return strings.ContainsAny(name, "*?") }
	toExclude := slices.DeleteFunc(c.Paths(), isPattern)
	for _, other := range leftOut {
		toExclude = append(toExclude, other.Path)
	}

	if mustExcludeShares := !item.IsShare && !s.SkipShares; mustExcludeShares {
		for _, other := range c.Items {
			if other.IsShare {
				toExclude = append(toExclude, other.Path)
			}
		}
	}
	// Live contains the data directories of database servers, whose archive would be inconsistent.
	toExclude = append(toExclude, c.Live...)

	s.Exclude = c.Below(top, toExclude)
	return s
}

// Below returns an `exclude` pattern for each of the paths that is below the directory top, for a backup of top.
// It resolves links before it compares the paths.
func (s Survey) Below(top string, paths []string) (patterns []string) {
	for _, other := range paths {
		if rest, isBelow := strings.CutPrefix(s.Real(other), s.Real(top)+"/"); isBelow {
			patterns = append(patterns, source.Literal(top+"/"+rest))
		}
	}
	return patterns
}

// ignoredInStacks returns the `exclude` patterns with which a backup of Docker Compose stacks leaves out what backup.ignore names:
// whole stacks, or files of stacks. leftOut contains the data that the config leaves out on purpose.
func (c comparison) ignoredInStacks(leftOut []Item) (patterns []string) {
	for _, item := range leftOut {
		hasFixedPath := item.Path != "" && item.Target == "" // Only an anonymous volume has a Target. Its path changes with its container.
		if item.Stack == "" || !hasFixedPath {
			continue
		}

		namesWholeStack := func(pattern string) bool { return namesStack(pattern, item.Stack) }
		if !slices.ContainsFunc(c.Ignore, namesWholeStack) {
			patterns = append(patterns, source.Literal(c.Real(item.Path)))
		}
	}

	// A pattern for whole stacks, or for a path inside a stack's directories, is taken as it is.
	for _, pattern := range c.Ignore {
		isStackDirWithPattern := func(item Item) bool { return item.Stack != "" && source.IsWithin(pattern, item.Path) }
		if source.IsStackPattern(pattern) || slices.ContainsFunc(c.Items, isStackDirWithPattern) {
			patterns = append(patterns, pattern)
		}
	}

	return patterns
}
