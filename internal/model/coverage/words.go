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

// This file words the finds, and writes the lines of config that cover them.

var titles = map[string]string{MongoDB: "MongoDB", Redis: "Redis", Docker: "Docker's containers"}

// Name returns the item's name for people.
func (i Item) Name() string {
	title := cmp.Or(titles[i.Product], i.part().Kind.Title())
	switch {
	case i.Kind == Database:
		return i.part().Name()
	case i.Kind == Stack:
		return source.StackName(i.Stack)
	case i.Target != "":
		return "the volume at " + source.Quoted(i.Target) + " in " + source.Quoted(i.Container)
	case i.Kind == Files && i.Volume != "":
		return "the volume " + source.Quoted(i.Volume)
	case i.Kind == Files:
		return source.Quoted(i.Path)
	case i.Container != "":
		return title + " in the container " + source.Quoted(i.Container)
	case i.IsGuest:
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
		name = prose.UpToThree(each(f.Databases, source.Quoted)) + " (" + name + ")"
	}
	return name + " on " + prose.NameOrCount(f.Hosts, "host")
}

// Fix says in whole sentences how the find gets a backup. They have the line of config to add.
func (f Find) Fix() string {
	add := "add `" + Line(f.Source) + "` to backup.sources."
	ignore := "add `" + f.Entry() + "` to backup.ignore."
	switch {
	case f.Product == Docker:
		return "Docker is off, so their mounts are unknown. Start it, or " + ignore
	case f.IsShare:
		return "It is a share. If nothing else backs it up, " + add + " In either case, " + ignore
	case f.Target != "":
		return "It has no name, so a new container gets another one. Give it a name, or " + ignore
	case f.IsStopped:
		return "It is stopped. Start it, and " + add
	case f.IsLocked && f.Container != "":
		return "Its databases couldn't be listed. To cover all of them, " + add
	case f.IsLocked && f.part().Kind == source.PostgreSQL:
		return "alsbot can't log in. Make sure that `sudo -u postgres psql` works there, and " + add
	case f.IsLocked:
		return "alsbot can't log in. If root has a password, put it into /root/.my.cnf there. Then " + add
	case f.Source.Kind != "":
		return prose.Capitalized(add)
	case f.Product == Redis:
		return "It has saved no file in a lasting directory. If it is only a cache, " + ignore
	}

	return "Dump it with a hook, as " + source.PageOfDumps + " shows. Then " + ignore
}

// BySetup names the calls of `alsbot setup` that give the find a source, or leave it out.
func (f Find) BySetup() string {
	ignore := "`alsbot setup --ignore " + shell.Quote(f.entries()[0]) + "`"
	if !f.NeedsNoDecision() {
		return "If it needs no backup, run " + ignore + " on the alsbot host."
	}
	return "On the alsbot host, `alsbot setup " + shell.Join(f.Hosts[:min(len(f.Hosts), fewHosts)]...) + "` adds it, and " +
		ignore + " leaves it out."
}

// NeedsNoDecision is false if a source for the find would fail, or may be far too large.
func (f Find) NeedsNoDecision() bool {
	return f.Source.Kind != "" && !f.IsShare && f.Target == "" && !f.IsStopped && !f.IsLocked
}

// Entry returns what backup.ignore needs to leave out the find, in YAML. Several entries have commas between them.
func (f Find) Entry() string { return strings.Join(each(f.entries(), scalar), ", ") }

func (f Find) entries() []string {
	names := f.Databases
	switch {
	case f.Kind == Stack:
		names = []string{f.Name()}
	case f.Kind == Files && f.Target == "":
		names = []string{cmp.Or(f.Volume, f.Path)}
	case len(names) == 0:
		names = []string{cmp.Or(f.Container, f.Server, f.Product)}
	}

	return each(names, func(name string) string {
		// On another host, the same name may stand for other data.
		if !path.IsAbs(name) && (len(f.Hosts) == 1 || strings.Contains(name, ":")) {
			name = f.Hosts[0] + ":" + name
		}
		return source.Literal(name)
	})
}

// Sentences returns a line for each find with its cure, and one for each reason of a doubt.
func (c Cluster) Sentences() (all []string) {
	for _, f := range c.Finds {
		all = append(all, "No backup of "+f.String()+". "+f.Fix())
	}
	return append(all, c.UnsearchedSentences()...)
}

// UnsearchedSentences says which hosts weren't fully searched, with each reason once.
func (c Cluster) UnsearchedSentences() []string {
	var reasons []string
	hosts := map[string][]string{}
	for _, d := range c.Unsearched {
		reasons = append(reasons, d.Why)
		hosts[d.Why] = append(hosts[d.Why], d.Host)
	}
	return each(prose.Unique(reasons), func(why string) string {
		return prose.Sentence("the search for data without a backup has failed on " + prose.NameOrCount(hosts[why], "host") + ": " + why)
	})
}

// HowToIgnore says how to leave out a find on purpose. Its example is the least important find.
func (c Cluster) HowToIgnore() string {
	last := c.Finds[len(c.Finds)-1]
	last.Databases = last.Databases[:min(len(last.Databases), 1)]
	return "If something needs no backup, name it in backup.ignore, as in `ignore: [" + last.Entry() + "]`."
}

// Line returns a source as an entry of backup.sources.
func Line(s source.Source) string {
	list := func(words []string) string { return "[" + strings.Join(each(words, scalar), ", ") + "]" }
	line := string(s.Kind) + ": all"
	if len(s.Names) > 0 {
		line = string(s.Kind) + ": " + list(s.Names)
	}
	if s.Container != "" {
		line += ", container: " + scalar(s.Container)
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
		line += ", on: " + scalar(s.On[0])
	} else if len(s.On) > 1 {
		line += ", on: " + list(s.On)
	}

	return "{" + line + "}"
}

var (
	plainScalar = regexp.MustCompile(`^[A-Za-z/][\w/.-]*$`)
	yamlKeyword = regexp.MustCompile(`(?i)^(null|true|false|yes|no|on|off|y|n)$`)
	// fragile replaces what a message would change: a back-tick ends the code, and a terminal joins blanks.
	fragile = strings.NewReplacer("`", `\x60`, "  ", ` \x20`)
)

// scalar returns a text as YAML reads it back. Go's escapes are also YAML's.
func scalar(text string) string {
	if plainScalar.MatchString(text) && !yamlKeyword.MatchString(text) {
		return text
	}
	return fragile.Replace(strconv.Quote(text))
}

func each(words []string, change func(string) string) (changed []string) {
	for _, word := range words {
		changed = append(changed, change(word))
	}
	return changed
}
