package als

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"alsbot/als/kato"
	"alsbot/als/state"
	"alsbot/backups"
)

// What an export is to bring about: an archive that its node has read to its end and that nothing casts doubt on. The
// archive is a small state of its own. A miss that only raises a doubt makes it suspect, any other worthless.

const (
	factFile    = "file"
	factFailure = "failure"
	factReport  = "kato's report"
	factFiles   = "number of files"
	factEmpty   = "empty database dump"
	factCopy    = "copy of"
	factLacking = "missing parts"
	factSize    = "size"
	factTaken   = "FILE"
)

// exportWant wants the file at a path on a node to be a verified archive.
func exportWant(node, file string) state.Want {
	return state.Want{Subject: state.Subject{Kind: factFile, Name: file, Node: node}, Value: backups.Verified}
}

// newArchive returns the archive that an export has made, as far as its steps have come, and what is wrong with it.
func newArchive(r Request, c Cluster, rs Results) (a backups.Archive, found state.Verdict) {
	settle, _ := rs.find(stepSettle, "")
	seen := keyValues(settle.Output)
	a = backups.Archive{Node: settle.Node, Size: bytesOf(seen["size"]), SHA256: seen["sha256"], Version: c.Version,
		Files: kato.QuotedName(seen["files"], 20), Members: readMembers(seen), Services: readServices(seen)}
	prepare, _ := rs.find(stepPrepare, "")
	if mount := readMount(keyValues(prepare.Output)); mount != (backups.Mount{}) {
		a.Mount = &mount
	}
	c.History = comparableHistory(r, c)
	now, wants := archiveState(c, a, seen, rs)
	found = state.Judge(nil, now, wants, false)
	a.Verdict = map[state.Outcome]string{state.Succeeded: backups.Verified, state.Unconfirmed: backups.Suspect,
		state.Failed: backups.Failed}[found.Outcome()]
	a.OnlySmall = len(found.Misses) == 1 && found.Misses[0].Want.Subject.Kind == factSize
	if a.Verdict == backups.Verified || a.OnlySmall {
		a.Lacks = lackingParts(c, a)
	}
	return a, found
}

// exportAgain says what to do if there is no archive.
func exportAgain(a backups.Archive, rs Results) Advice {
	export, _ := rs.find(stepExport, "")
	if strings.Contains(strings.ToLower(kato.Complaint(export.Output)), "no space left") {
		return Advise("Make room on the node that is full, then try again.")
	}
	return exportFailure(a, rs).Fix.Or(ReadOutput)
}

// archiveState returns what is known of an archive, and what is wanted of one that counts as a backup.
func archiveState(c Cluster, a backups.Archive, seen map[string]string, rs Results) (now state.State, wants []state.Want) {
	export, _ := rs.find(stepExport, "")
	keep, _ := rs.find(stepKeep, "")
	now = state.State{
		{Kind: factFiles}: {Value: a.Files},
		{Kind: factSize}:  {Value: fmt.Sprintf("%d bytes", a.Size)},
	}
	if a.Files == "unknown" {
		now[state.Subject{Kind: factFiles}] = state.Fact{Unread: "it unpacks to more than 200 times its size, so the node stopped reading it"}
	}
	wants = []state.Want{
		{Subject: state.Subject{Kind: factFiles}, Relation: state.AtLeast, Value: "1", Doubt: true},
		{Subject: state.Subject{Kind: factSize}, Relation: state.AtLeast, Value: fmt.Sprintf("%d bytes", leastSize(c)), Doubt: true},
	}
	report := katosDoubt(export)
	if report == "" && export.Cut {
		report = "longer than the 1 MiB that alsbot reads"
	}
	taken := ""
	if keyValues(keep.Output)["taken"] != "" {
		taken = "another file has come there since the plan"
	}
	for _, wrong := range []struct {
		kind, value string
		doubt       bool
	}{
		{factFailure, exportFailure(a, rs).Text, false},
		{factReport, report, true},
		{factEmpty, kato.QuotedName(seen["hollow"], 120), true},
		{factCopy, c.History.copied(a.SHA256), true},
		{factLacking, list(kato.QuotedNames(missingParts(c, a))), true},
		{factTaken, taken, true},
	} {
		now[state.Subject{Kind: wrong.kind}] = state.Fact{Value: orNoneText(wrong.value)}
		wants = append(wants, none(wrong.kind, wrong.doubt))
	}
	return now, wants
}

// exportFailure returns why there is no archive that could be a backup. Whatever becomes of kato, the node reads what it
// has left: if kato says which part failed, the rest may be worth keeping.
func exportFailure(a backups.Archive, rs Results) Finding {
	said := ""
	for _, id := range []stepID{stepPrepare, stepExport, stepSettle, stepKeep} {
		r, ran := rs.find(id, "")
		if id == stepExport && r.Trouble == "" {
			said = katosDoubt(r)
		}
		if !ran || r.OK() || id == stepExport && said != "" {
			continue
		}
		f, _ := whyFailed(r, cleanExit)
		if why := kato.Quotation(keyValues(r.Output)["why"], 300); why != "" {
			f.Text = why
		}
		if said != "" {
			f.Text += "; " + factReport + ": " + said
		}
		return f.Finding
	}
	if settle, _ := rs.find(stepSettle, ""); settle.Cut || a.Size <= 0 || !sumPattern.MatchString(a.SHA256) {
		return Finding{Text: "it wasn't read back"}
	}
	return Finding{}
}

// copied names the earlier archive that has this SHA-256; "" if none has.
func (h History) copied(sum string) string {
	if i := slices.IndexFunc(h.Earlier, func(a backups.Archive) bool { return a.SHA256 == sum }); i >= 0 {
		return "the archive of run " + h.Earlier[i].Run
	}
	if slices.Contains(h.Elsewhere, sum) {
		return "an archive of another cluster"
	}
	return ""
}

// missingParts returns the parts that an archive doesn't have, and all recent ones have that the same kato made on its node.
func missingParts(c Cluster, a backups.Archive) (parts []string) {
	first := true
	for _, old := range c.History.Earlier {
		switch {
		case old.Verdict != backups.Verified || old.Members == nil || old.Node != a.Node || c.Version != "" && old.Version != c.Version:
		case first:
			parts, first = partsNotIn(c, a, old.Members), false
		default:
			parts = slices.DeleteFunc(parts, func(m string) bool { return !slices.Contains(old.Members, m) })
		}
	}
	return parts
}

// partsNotIn returns the parts of other archives that an archive doesn't have. The data of a service whose role no node has
// any more isn't missed. The node also lists the data in a key, which counts only if there is such a key.
func partsNotIn(c Cluster, a backups.Archive, others []string) []string {
	return slices.DeleteFunc(slices.Clone(others), func(m string) bool {
		key, data := strings.CutPrefix(m, "data in ")
		return a.Members == nil || slices.Contains(a.Members, m) || data && !slices.Contains(a.Members, key) || withoutRole(c, m)
	})
}

// withoutRole reports whether a part is the data of a service whose role no node of the cluster has. A node whose roles
// couldn't be read may have it.
func withoutRole(c Cluster, part string) bool {
	name, _, _ := strings.Cut(path.Base(part), ".")
	unread := slices.ContainsFunc(c.Nodes, func(n kato.Node) bool { return len(n.Roles) == 0 })
	return len(c.Nodes) > 0 && !unread && slices.Contains(services, name) && len(c.NodesWith(name)) == 0
}

// keepFigures returns what stepKeep needs: the name that the archive gets (1 is the target, 2 the suspect name, 0 none), its
// size, its stamp from before it was read, and its SHA-256 in numbers.
func keepFigures(a backups.Archive, stamp int64) []int64 {
	out := []int64{map[string]int64{backups.Verified: 1, backups.Suspect: 2}[a.Verdict], a.Size}
	if stamp == 0 || a.Verdict == backups.Failed {
		return out
	}
	out = append(out, stamp)
	for part := range slices.Chunk([]byte(a.SHA256), 8) {
		n, _ := strconv.ParseInt(string(part), 16, 64)
		out = append(out, n)
	}
	return out
}

// exportFigures returns the figures of the step that names the archive: the verdict on the archive decides which name it gets.
func exportFigures(r Request, c Cluster, rs Results) []int64 {
	a, _ := newArchive(r, c, rs)
	settle, _ := rs.find(stepSettle, "")
	return keepFigures(a, bytesOf(keyValues(settle.Output)["stamp"]))
}

// exportEnding adds the archive to what is known, and says what became of it.
func exportEnding(r Request, c Cluster, p Plan, rs Results, _ state.State) ending {
	a, found := newArchive(r, c, rs)
	keep, ran := rs.find(stepKeep, "")
	if !ran { // early versions read an archive and named it in one step
		keep, _ = rs.find(stepSettle, "")
	}
	probe, _ := rs.find(probeTargetAfter, "")
	named, again := keyValues(keep.Output), fileFact(keyValues(probe.Output))
	why, file := found.Missing(), p.Wants[0].Subject
	_, began := rs.find(stepPrepare, "")
	end := ending{told: began, again: exportAgain(a, rs)}
	switch a.Path = named["path"]; {
	case a.Verdict == backups.Failed:
		why = found.Misses[0].Found.Value
	case a.Path == "":
		a.Verdict, why = backups.Failed, stepKeep.label+" didn't run"
	case a.OnlySmall:
		why, end.again = shrunk(c, comparableHistory(r, c), a)
	case a.Verdict == backups.Suspect:
		end.again = Advise("To see what is in it, type %s on %s. To check that all data roles run, type %s.", Typed("tar -tzf "+a.Path),
			nodeWords(a.Node), c.command("status"))
	case probe.OK() && again.Value != "" && again.Value != bytesWords(a.Size):
		a.Verdict, why = backups.Failed, "the archive was good, but is no longer there"
	default:
		why, end.report, end.archives = "", exportReport(a), displaced(c, a, p.Before[file].Value, named["aside"])
		end.done = fmt.Sprintf("Backup %s is good: %s", c.Run, size(a.Size))
		end.more, end.next = openModes(rs)
		if aside := named["aside"]; aside != "" {
			end.more = " The file that was there is now " + kato.QuotedName(aside, 400) + "." + end.more
		}
		if a.Mount != nil {
			end.more += strings.TrimSuffix(" "+otherMount(c, a.Node, path.Dir(a.Path), *a.Mount), " ")
		}
		for _, gap := range exportGaps(r, c, a) {
			end.more, end.next, end.concern = end.more+" "+gap.Text+".", gap.Fix.And(end.next), true
		}
	}
	if a.Verdict == backups.Failed {
		a = backups.Archive{Verdict: backups.Failed}
	}
	became := map[string]string{backups.Verified: backups.Verified, backups.Suspect: "this backup is suspect", backups.Failed: "no backup was made"}
	end.facts, end.touched = state.State{file: {Value: became[a.Verdict]}}, lastGood(c)
	if export, ran := rs.find(stepExport, ""); (began || ran) && a.Verdict != backups.Verified && !strings.HasPrefix(export.Trouble, "cancelled") {
		end.cause = "Cause: " + why
	}
	end.archives = append([]backups.Archive{a}, end.archives...)
	return end
}

// lastGood says what an export that has failed leaves people with.
func lastGood(c Cluster) string {
	if i := slices.IndexFunc(c.History.Earlier, func(a backups.Archive) bool { return a.Good() && a.Whole() }); i >= 0 {
		return "The last good backup is " + age(c.now(), c.History.Earlier[i].Taken()) + " old"
	}
	return ""
}

// fileFact returns what a probe has found at FILE.
func fileFact(seen map[string]string) state.Fact {
	if seen["target"] != "file" {
		return state.Fact{Value: seen["target"]}
	}
	return state.Fact{Value: seen["size"] + " bytes"}
}

func bytesWords(n int64) string { return fmt.Sprintf("%d bytes", n) }

// displaced returns news of the earlier archives at the path of a new one: the file there was moved aside, or wasn't
// theirs any more.
func displaced(c Cluster, a backups.Archive, was, aside string) (news []backups.Archive) {
	var mount backups.Mount
	if a.Mount != nil {
		mount = *a.Mount
	}
	for _, old := range c.History.Earlier {
		own := c.at(old.Node) == a.Node && (old.Mount == nil || *old.Mount == mount)
		switch same := bytesWords(old.Size) == was; {
		case was == "" || old.Gone != "" || !isAt(c, old, a.Node, a.Path, mount):
		case same && aside != "":
			news = append(news, backups.Archive{Run: old.Run, Path: AsideName(a.Path, c.Run)})
		case !same && own && aside != "":
			news = append(news, backups.Archive{Run: old.Run, Seen: backups.Altered})
		case !same && own:
			news = append(news, backups.Archive{Run: old.Run, Seen: backups.Missing})
		}
	}
	return news
}

// exportReport is the table of a verified archive.
func exportReport(a backups.Archive) string {
	return table([][]string{{"verdict", a.Verdict}, {"archive", a.Path}, {"node", nodeWords(a.Node)}, {"size", size(a.Size)},
		{"files", a.Files}, {"sha256", a.SHA256}, {"filesystem", cmp.Or(a.Mount, new(backups.Mount)).String()}})
}

// exportGaps names what a verified archive may lack all the same.
func exportGaps(r Request, c Cluster, a backups.Archive) (gaps []Finding) {
	gap := func(fix Advice, format string, args ...any) {
		gaps = append(gaps, Finding{Text: fmt.Sprintf(format, args...), Fix: fix})
	}
	inspect := Advise("Check its contents with %s.", Typed("tar -tzf"))
	if lacks := lacksData(r, c, a.Services); len(comparableHistory(r, c).Sizes) == 0 && len(lacks) > 0 {
		gap(inspect, "It seems to hold no data of %s, although the cluster has such roles", list(lacks))
	}
	last := c.History.lastOn(a.Node)
	if news := slices.DeleteFunc(slices.Clone(a.Lacks), func(m string) bool { return !slices.Contains(last.Members, m) }); len(news) > 0 {
		gap(inspect, "It lacks parts that the last archive, made by kato %s, had: %s", kato.QuotedName(last.Version, 60),
			list(kato.QuotedNames(news)))
	}
	if others := otherFiles(r, c); len(others) > 0 {
		gap(Advise("To export them, type %s.", c.command("export", "node", "--node", others[0])),
			"It may lack the filesystem service's files on %s: kato reads only those of the node where it runs", list(others))
	}
	return gaps
}

// lastOn returns the last verified archive of a node whose parts are known.
func (h History) lastOn(node string) (last backups.Archive) {
	i := slices.IndexFunc(h.Earlier, func(a backups.Archive) bool {
		return a.Verdict == backups.Verified && a.Members != nil && a.Node == node
	})
	if i >= 0 {
		last = h.Earlier[i]
	}
	return last
}

// lackingParts returns the parts that the last archive lacked, and those that it had if another version of kato made it.
func lackingParts(c Cluster, a backups.Archive) []string {
	last := c.History.lastOn(a.Node)
	lacks := partsNotIn(c, a, last.Lacks)
	if c.Version != "" && last.Version != "" && last.Version != c.Version {
		lacks = append(lacks, partsNotIn(c, a, last.Members)...)
	}
	return lacks
}

// lacksData returns the services that an export covers and whose data the archive doesn't have, as far as the names in it
// tell. memcached keeps none.
func lacksData(r Request, c Cluster, holds []string) []string {
	return slices.DeleteFunc(slices.Clone(services), func(s string) bool {
		onNode := func(n kato.Node) bool { return r.Operation == "export cluster" || n.IP == exportNode(r, c) }
		return holds == nil || s == "memcached" || slices.Contains(holds, s) || !covers(r, s) || !slices.ContainsFunc(c.NodesWith(s), onNode)
	})
}

// covers reports whether the flags of an export choose a service's data.
func covers(r Request, service string) bool {
	chosen := slices.ContainsFunc(exportFlags(r), func(flag string) bool { return !strings.HasPrefix(flag, "--exclude-") })
	return (!chosen || r.Has(service)) && !r.Has("exclude-"+service) && !r.Has("exclude-"+service+"-data")
}

// otherFiles returns the other nodes with the filesystem service. kato reads its files with a local shell, so those of one
// node only.
func otherFiles(r Request, c Cluster) (nodes []string) {
	for _, n := range c.NodesWith("filesystem") {
		if r.Operation == "export cluster" && covers(r, "filesystem") && n.IP != exportNode(r, c) {
			nodes = append(nodes, n.IP)
		}
	}
	return nodes
}

// openTo says that others may read the archive, where its filesystem keeps no modes.
func openModes(rs Results) (note string, fix Advice) {
	for _, id := range []stepID{stepPrepare, stepSettle} {
		r, _ := rs.find(id, "")
		if mode := keyValues(r.Output)["mode"]; len(mode) == 10 && mode[4:] != "------" {
			return " Other users of its node may be able to read it: its mode is " + kato.QuotedName(mode, 10) + ".",
				Advise("Mount that filesystem so that only its owner can read it (for CIFS: " +
					"file_mode=0600,dir_mode=0700), or name a FILE in another directory.")
		}
	}
	return "", Advice{}
}

// earlierExportWants derives the wants of an old plan from its request.
func earlierExportWants(r Request, c Cluster, p Plan) []state.Want {
	return append([]state.Want{exportWant(c.at(exportNode(r, c)), r.Arg(0))}, modeWants(p)...)
}
