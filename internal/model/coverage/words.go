package coverage

import (
	"cmp"
	"path"
	"regexp"
	"strconv"
	"strings"

	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file describes the finds for people, and writes the lines of config that cover them.

var titles = map[string]string{MongoDB: "MongoDB", Redis: "Redis", Docker: "Docker's containers"}

// Name describes an item of a host's data for people, such as a path, a Docker volume, or "Redis in the container cache".
func (i Item) Name() string {
	title := cmp.Or(titles[i.Product], i.part().Kind.Title())
	switch {
	case i.Kind == Database:
		return i.part().Name()
	case i.Kind == Stack:
		return source.StackName(i.Stack)
	case i.Target != "": // Only an anonymous volume has a Target, its mount point.
		return "the volume at " + source.Quoted(i.Target) + " in " + source.Quoted(i.Container)
	case i.Kind == Files && i.Volume != "":
		return "the volume " + source.Quoted(i.Volume)
	case i.Kind == Files:
		return source.Quoted(i.Path)
	case i.Container != "":
		return title + " in the container " + source.Quoted(i.Container)
	case i.IsGuest: // The item is in a container that isn't Docker's.
		return title + " in a container"
	case i.Server != "":
		return title + " in " + source.Quoted(i.Server)
	}

	return title
}

// String names the data and its hosts.
func (f Find) String() string {
	name := f.Name()
	if len(f.Databases) > 0 {
		name = prose.UpToThree(mapWords(f.Databases, source.Quoted)) + " (" + name + ")"
	}
	return name + " on " + prose.NameOrCount(f.Hosts, "host")
}

// Fix tells a person, in whole sentences, how some data without a backup can get one, or how to ignore it. The sentences contain the
// line of config to add.
func (f Find) Fix() string {
	add := "add `" + Line(f.Source) + "` to backup.sources."
	ignore := "add `" + f.Entry() + "` to backup.ignore."
	switch {
	case f.Product == Docker:
		return "Docker is off, so their mounts are unknown. Start it, or " + ignore
	case f.IsShare:
		return "It is a share. If nothing else backs it up, " + add + " In either case, " + ignore
	case f.Target != "": // The data is an anonymous Docker volume.
		return "It has no name, so a new container gets another one. Give it a name, or " + ignore
	case f.IsStopped:
		return "It is stopped. Start it, and " + add
	case f.IsLocked && f.Container != "": // IsLocked means that the database server refused to list its databases.
		return "Its databases couldn't be listed. To cover all of them, " + add
	case f.IsLocked && f.part().Kind == source.PostgreSQL:
		return "alsbot can't log in. Make sure that `sudo -u postgres psql` works there, and " + add
	case f.IsLocked:
		return "alsbot can't log in. If root has a password, put it into /root/.my.cnf there. Then " + add
	case f.Source.Kind != "": // alsbot has an entry to suggest, and nothing is in its way.
		return prose.Capitalized(add)
	case f.Product == Redis:
		return "It has saved no file in a lasting directory. If it is only a cache, " + ignore
	}

	return "Dump it with a hook, as " + source.PageOfDumps + " shows. Then " + ignore
}

// BySetup returns a sentence with the calls of `alsbot setup` that add some data to the backups, or mark it as needing none.
// It offers to add the data only if no person has to decide anything first, as for a network share or a stopped database.
func (f Find) BySetup() string {
	ignore := "`alsbot setup --ignore " + shell.Quote(f.ignoreEntries()[0]) + "`"
	if !f.NeedsNoDecision() {
		return "If it needs no backup, run " + ignore + " on the alsbot host."
	}

	hosts := f.Hosts[:min(len(f.Hosts), fewHosts)]
	return "On the alsbot host, `alsbot setup " + shell.Join(hosts...) + "` adds it, and " + ignore + " leaves it out."
}

// NeedsNoDecision reports whether the backup.sources entry that alsbot suggests for this data can be added without asking a person.
// It returns false if there is no such entry, or if its backup would fail or may be far too large, as that of a network share.
func (f Find) NeedsNoDecision() bool {
	if f.Source.Kind == "" {
		return false
	}

	isAnonymousVolume := f.Target != ""
	isUnreadableServer := f.IsStopped || f.IsLocked
	return !f.IsShare && !isAnonymousVolume && !isUnreadableServer
}

// Entry returns what backup.ignore needs to leave out the find, in YAML. Several entries have commas between them.
func (f Find) Entry() string { return strings.Join(mapWords(f.ignoreEntries(), yamlScalar), ", ") }

// ignoreEntries returns the entries of backup.ignore that mark this data as needing no backup, such as "web1:shop" for a database.
// There is at least one entry.
func (f Find) ignoreEntries() []string {
	names := f.Databases
	switch {
	case f.Kind == Stack:
		names = []string{f.Name()}
	case f.Kind == Files && f.Target == "": // An anonymous volume has a Target and no lasting name, so the next case names its container.
		names = []string{cmp.Or(f.Volume, f.Path)}
	case len(names) == 0:
		names = []string{cmp.Or(f.Container, f.Server, f.Product)}
	}

	return mapWords(names, func(name string) string {
		// On another host, the same name may stand for other data, so the entry names the find's only host. A name with a colon
		// always needs a host, because SplitEntry would take its first part for one.
		needsHost := len(f.Hosts) == 1 || strings.Contains(name, ":")
		if needsHost && !path.IsAbs(name) {
			name = f.Hosts[0] + ":" + name
		}
		return source.Literal(name)
	})
}

// Sentences returns a line for each find with its fix, followed by UnsearchedSentences.
func (c Cluster) Sentences() (sentences []string) {
	for _, f := range c.Finds {
		sentences = append(sentences, "No backup of "+f.String()+". "+f.Fix())
	}
	return append(sentences, c.UnsearchedSentences()...)
}

// UnsearchedSentences says on which hosts the search for data without a backup failed, and why. Hosts with the same reason share
// a sentence.
func (c Cluster) UnsearchedSentences() []string {
	var reasons []string
	hostsByReason := map[string][]string{}
	for _, unsearched := range c.Unsearched {
		reasons = append(reasons, unsearched.Why)
		hostsByReason[unsearched.Why] = append(hostsByReason[unsearched.Why], unsearched.Host)
	}

	return mapWords(prose.Unique(reasons), func(why string) string {
		hosts := prose.NameOrCount(hostsByReason[why], "host")
		return prose.Sentence("the search for data without a backup has failed on " + hosts + ": " + why)
	})
}

// HowToIgnore returns a sentence on how to mark data as needing no backup. Its example is the last of the finds, the data without
// a backup, because that is the least important. c must contain a find.
func (c Cluster) HowToIgnore() string {
	last := c.Finds[len(c.Finds)-1]
	last.Databases = last.Databases[:min(len(last.Databases), 1)]
	return "If something needs no backup, name it in backup.ignore, as in `ignore: [" + last.Entry() + "]`."
}

// Line returns a source as an entry of backup.sources, in one line of YAML.
func Line(s source.Source) string {
	list := func(words []string) string { return "[" + strings.Join(mapWords(words, yamlScalar), ", ") + "]" }

	line := string(s.Kind) + ": all"
	if len(s.Names) > 0 {
		line = string(s.Kind) + ": " + list(s.Names)
	}
	if s.Container != "" {
		line += ", container: " + yamlScalar(s.Container)
	}
	if s.SkipShares {
		line += ", skip_shares: true"
	}
	if s.Incremental {
		line += ", incremental: true"
	}
	if len(s.Exclude) > 0 {
		line += ", exclude: " + list(s.Exclude)
	}

	if len(s.On) == 1 {
		line += ", on: " + yamlScalar(s.On[0])
	} else if len(s.On) > 1 {
		line += ", on: " + list(s.On)
	}

	return "{" + line + "}"
}

var (
	plainScalar = regexp.MustCompile(`^[A-Za-z/][\w/.-]*$`)
	yamlKeyword = regexp.MustCompile(`(?i)^(null|true|false|yes|no|on|off|y|n)$`)
	// fragileEscaper escapes what a message would change: a back-tick ends the code, and a terminal joins blanks.
	fragileEscaper = strings.NewReplacer("`", `\x60`, "  ", ` \x20`)
)

// yamlScalar returns a text in a form that YAML reads back unchanged, with quotes if needed. Go's escapes are also YAML's.
func yamlScalar(text string) string {
	if plainScalar.MatchString(text) && !yamlKeyword.MatchString(text) {
		return text
	}
	return fragileEscaper.Replace(strconv.Quote(text))
}

// mapWords returns the result of convert for each word.
func mapWords(words []string, convert func(string) string) (converted []string) {
	for _, word := range words {
		converted = append(converted, convert(word))
	}
	return converted
}
