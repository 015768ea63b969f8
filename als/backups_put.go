package als

import (
	"cmp"
	_ "embed"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"alsbot/als/kato"
	"alsbot/backups"
)

// A backup goes back to a node from its best copy, by way of the alsbot host:
// no node needs a way to another one. The bytes come into a private directory
// beside the target, and get the target's name once the node has found their
// SHA-256.

//go:embed node/backups_put.sh
var backupsPut string

//go:embed node/backups_put_probe.sh
var backupsPutProbe string

var (
	probePut = stepID{"put-target", "look where the archive goes"}
	stepPut  = stepID{"put", "bring the archive to the node"}
)

const flagTo = "to"

// opBackupsPut is proven by the SHA-256 that the node finds.
var opBackupsPut = Operation{
	Name: "backups put", Family: familyData, Effect: always(Change), Survey: true, Archives: true, AnyCluster: true,
	GuardedWith:         flagNode, // a backup has the cluster's passwords and keys
	Summary:             "copy a backup back to a node",
	Listing:             Listing{Topic: TopicBackup, Rank: 90, Text: "copy a backup to a node"},
	LeavesPartialChange: noStep,
	Detail: "alsbot uses a copy that it kept or, if there is none, the archive on its node. The data passes through the alsbot host.\n" +
		"The archive gets its name, with mode 0600, once its SHA-256 on the node matches the recorded one. An interrupted transfer resumes.\n" +
		"Without --to, it goes to the cluster's backup directory or, without one, the login user's home. No file is overwritten.\n" +
		"ID may be a backup of another cluster. You must be an operator of both.\n" +
		"With --node, this always needs approval: a backup has the cluster's passwords and keys.",
	Proof:   "the archive on the node has the recorded SHA-256.",
	Example: "backups put k3v9t2m7xq --to /mnt/nas/restored.tgz @prod",
	Asks:    "Copy {backup} to {target}",
	Params:  archiveParam,
	Flags: []Flag{
		{Name: flagNode, Kind: KindIP, Help: "this node; without it, the core"},
		{Name: flagTo, Label: "Target file", Kind: kindFile, Help: "an absolute path on the node that ends like the backup's file, such as .tgz"},
	},
	Checks: func(r Request, c Cluster) ([]Step, error) {
		put, err := deliveryOf(r, c)
		if err != nil {
			return nil, err
		}
		return []Step{put.probe()}, nil
	},
	Plan:  planBackupsPut,
	Judge: judgeBackupsPut,
}

// delivery is an archive on its way to a node. real is the directory as the node
// knows it, once the node was asked.
type delivery struct {
	archive         backups.Archive
	node            string
	to              string // as a person typed it, or ""
	dir, base, temp string
	real            string
}

// deliveryOf returns where a backup goes that a request names by its ID.
func deliveryOf(r Request, c Cluster) (delivery, error) {
	put := delivery{node: importNode(r, c), to: r.Flag(flagTo), dir: c.BackupDir, temp: ".alsbot-" + c.Run}
	if err := c.hasNode(r.Flag(flagNode)); err != nil {
		return put, err
	}
	var err error
	if put.archive, err = usableBackup(c, r.Arg(0)); err != nil {
		return put, err
	}
	put.base = localName(put.archive)
	if put.to != "" {
		if err := checkEnding(put.archive, put.to); err != nil {
			return put, err
		}
		put.dir, put.base = path.Split(put.to)
		put.dir = path.Clean(put.dir)
	}
	if s, own := systemDir(put.dir); own {
		return put, refuseSystemDir(put.dir, s)
	}
	return put, nil
}

// checkEnding refuses a target that ends neither like the backup's file nor in .tgz. An import needs the ending
// .tgz, and a dump must not get the name of a file that the node acts on, such as authorized_keys.
func checkEnding(a backups.Archive, to string) error {
	ending := path.Ext(localName(a))
	if strings.HasSuffix(to, ending) || strings.HasSuffix(to, ".tgz") || path.Base(to) == path.Base(a.Path) {
		return nil
	}
	return refuse(Advise("Type a path such as %s.", to+ending), "--to must end in %s for backup %s: %q", ending, a.Run, to)
}

// usableBackup returns the archive that a command names by its run's ID, if it can
// still be read somewhere. It may be another cluster's.
func usableBackup(c Cluster, id string) (backups.Archive, error) {
	see := Advise("To see the backups, type %s.", c.command("backups"))
	i := slices.IndexFunc(c.History.Archives, func(a backups.Archive) bool { return a.Run == id })
	if i < 0 {
		return backups.Archive{}, refuse(see, "there is no backup with the ID %s: a backup has the ID of the run that exported it", id)
	}
	a := c.History.Archives[i]
	switch {
	case a.Path == "":
		return a, refuse(see, "the export of run %s failed and left no archive", id)
	case len(a.GoodCopies()) == 0 && (a.Node == "" || !a.OnNode()):
		again := Advice{}
		if slices.ContainsFunc(a.Places(), func(one backups.Copy) bool { return one.Seen != backups.Missing }) {
			again = Advise("It was found changed. To read it again, type %s. If it is sound, you can use it.",
				Typed("backups verify "+id+" @"+a.Cluster))
		}
		return a, refuse(again.And(see), "no usable copy of backup %s is left", id)
	}
	return a, nil
}

// probe looks at the target, and sums up what stands there if it has the
// archive's size.
func (t delivery) probe() Step {
	return probePut.probe(t.node, script(mountOf+exportProbe+backupsPutProbe, "alsbot-look", t.dir, t.base, t.temp,
		strconv.FormatInt(t.archive.Size, 10))).within(readLimit)
}

// target returns the path that the archive gets.
func (t delivery) target() string { return path.Join(t.real, t.base) }

// readTarget reads what the probe found. there is true if the archive stands at the
// target already; the findings say what speaks against putting it there.
func (t *delivery) readTarget(rs Results) (there bool, mount backups.Mount, out Findings) {
	stop := func(fix Advice, format string, args ...any) {
		out.stop(fmt.Sprintf(format, args...), fix)
	}
	probe, ok := rs.find(probePut, "")
	if !ok {
		stop(Advise("Try again."), "alsbot didn't check the target's directory")
		return false, mount, out
	}
	seen := keyValues(probe.Output)
	t.real, mount = seen["real"], readMount(seen)
	who := nodeWords(t.node)
	if seen["target"] == "file" && seen["sha256"] == t.archive.SHA256 {
		return true, mount, nil
	}
	name := targetArg{value: cmp.Or(t.to, t.dir), word: "--to PATH"}
	if f, bad := name.finding(probe, seen, t.base); bad {
		return false, mount, []Finding{f}
	}
	if seen["target"] == "file" {
		stop(Advise("Move it away, or name another path with %s.", Typed("--to")), "%s on %s is a different file, not backup %s", t.target(),
			who, t.archive.Run)
	}
	switch free, err := strconv.ParseInt(seen["free"], 10, 64); {
	case err != nil:
		out = append(out, Finding{Level: Warn, Key: "unseen-free-space", Subjects: []string{t.node},
			Text: "the free space in " + t.real + " on " + who + " couldn't be read", Fix: Advise("Check with %s there.", Typed("df"))})
	case free < t.archive.Size:
		fix := Advise("Make room, or name a path on another filesystem with %s.", Typed("--to"))
		if strings.HasPrefix(t.base, t.temp) { // an import or a procedure has no --to
			fix = Advise("Make room there: alsbot works with a private copy.")
		}
		out = append(out, Finding{Level: Stop, Key: "free-space", Subjects: []string{t.node}, Volatile: true,
			Text: fmt.Sprintf("%s is free in %s on %s, but the backup needs %s", size(free), t.real, who, size(t.archive.Size)), Fix: fix})
	}
	return false, mount, out
}

// steps returns the steps around the one that brings the archive to its target. The last one
// removes what is left of them.
func (t delivery) steps(mount backups.Mount, bring Step) []Step {
	return []Step{
		stepPrepare.on(t.node, script(mountOf+exportPrepare, "alsbot-prepare", t.real, t.temp, mountLines(mount))).within(probeLimit),
		bring,
		{Key: stepClean.key, Name: stepClean.label + " in " + path.Join(t.real, t.temp), Node: t.node,
			Argv: script(exportClean, "alsbot-clean", path.Join(t.real, t.temp)), Always: true, Limit: probeLimit},
	}
}

// loadStep returns the step that brings a backup from its best copy.
func (t delivery) loadStep() Step {
	a := t.archive
	load := &Load{Archive: a.Run, Cluster: a.Cluster, Copies: a.GoodCopies(), Size: a.Size, SHA256: a.SHA256}
	if a.OnNode() && a.Node != "" {
		load.Node, load.Send = a.Node, script(backupsSend, "alsbot-send", a.Path, strconv.FormatInt(a.Size, 10))
	}
	argv := script(backupsPut, "alsbot-put", path.Join(t.real, t.temp, "archive.tgz"), t.target(), strconv.FormatInt(a.Size, 10), a.SHA256)
	return Step{Key: stepPut.key, Name: stepPut.label, Node: t.node, Argv: argv, Repeatable: true, Limit: fetchLimit, Load: load}
}

// secrets warns that a backup goes to another node than the core, which has its secrets anyway.
func (t delivery) secrets(c Cluster) []Finding {
	if t.node == Core {
		return nil
	}
	who, has := t.node, "may have"
	if n, _ := c.Node(t.node); len(n.Roles) > 0 {
		who += " (" + list(n.Roles) + ")"
	}
	if t.archive.Whole() {
		has = "has"
	}
	return []Finding{{Level: Warn, Key: "secrets", Subjects: []string{t.node},
		Text: fmt.Sprintf("the backup %s the passwords and keys of @%s, and a copy goes to %s", has, t.archive.Cluster, who)}}
}

// archiveFacts tells approvers which backup it is. They hold while it is the same.
func archiveFacts(a backups.Archive, c Cluster) []Fact {
	from := "@" + a.Cluster
	if a.Version != "" {
		from += ", kato " + kato.QuotedName(a.Version, 60)
	}
	return []Fact{{"archive", "archive", "of " + a.Origin() + ", begun " + c.clock(a.Taken())}, {"from", "from", from},
		{"sha256", "sha256", a.SHA256}}
}

// ageNote says how old the backup is.
func ageNote(c Cluster, a backups.Archive) string {
	return fmt.Sprintf("The backup is %s old. Its size is %s.", age(c.now(), a.Taken()), size(a.Size))
}

// archiveDoubts warns of a backup that was never good.
func archiveDoubts(a backups.Archive) []Finding {
	if a.Verdict == backups.Verified {
		return nil
	}
	return []Finding{{Level: Warn, Key: "doubtful-backup", Text: "backup " + a.Run + " is " + a.Verdict, Fix: Advise("Do not rely on it.")}}
}

func planBackupsPut(r Request, c Cluster, rs Results) (Plan, error) {
	p := newPlan(r, Change)
	put, err := deliveryOf(r, c)
	if err != nil {
		return p, err
	}
	there, mount, findings := put.readTarget(rs)
	if p.Findings = findings; there {
		p.Nothing = fmt.Sprintf("backup %s is already at %s on %s, with the recorded SHA-256", put.archive.Run, put.target(), nodeWords(put.node))
		return p, nil
	}
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}
	p.Findings = append(append(p.Findings, put.secrets(c)...), archiveDoubts(put.archive)...)
	p.Facts = append([]Fact{{"node", "node", nodeWords(put.node)}, {"to", "to", put.target()}}, archiveFacts(put.archive, c)...)
	p.Steps = put.steps(mount, put.loadStep())
	p.Notes = []string{ageNote(c, put.archive)}
	return p, nil
}

func judgeBackupsPut(r Request, c Cluster, p Plan, rs Results) Verdict {
	a, err := usableBackup(c, r.Arg(0))
	if err != nil {
		return nothingRead(findingOf(Stop, err))
	}
	v := deliveryVerdict(c, a, p, rs)
	if v.Outcome != Succeeded {
		return v
	}
	to := p.fact("to").Value + " on " + nodeWords(importNode(r, c))
	v.Summary = strings.TrimSpace(fmt.Sprintf("Backup %s is at %s, %s. Its SHA-256 matches the record. %s", a.Run, to,
		size(a.Size), v.Summary))
	v.Report = table([][]string{{"archive", p.fact("to").Value}, {"node", nodeWords(importNode(r, c))}, {"from", "@" + a.Cluster},
		{"taken", c.clock(a.Taken())}, {"verdict", a.Verdict}, {"sha256", a.SHA256}})
	v.Next = toImport(c, a)
	return v
}

// toImport says how to import a backup that is on a node: only what it holds is wiped first.
func toImport(c Cluster, a backups.Archive) Advice {
	ip := a.Node
	if a.Cluster != c.Name { // people know which node takes its place
		ip = "IP"
	}
	switch {
	case a.File != "":
		return Advise("Restore it there with the program that it is for.")
	case a.Operation == "export node" && ip != Core:
		return Advise("To import it, type %s. This wipes the node's data.", c.command(opImportNodeName, a.Run, "--node", ip))
	case a.Operation == "export node":
		return Advise("To import it, type %s. This wipes the node's data.", c.command(opImportNodeName, a.Run))
	}
	return Advise("To import it, type %s. This wipes the cluster's data.", c.command("import", "cluster", a.Run))
}

// deliveryVerdict says what became of the steps that bring a backup to a node,
// with news of copies that were found changed.
func deliveryVerdict(c Cluster, a backups.Archive, p Plan, rs Results) Verdict {
	v := Verdict{Outcome: Succeeded, Whole: true}
	res, _ := rs.find(stepPut, "")
	seen := keyValues(res.Output)
	news, bad := backups.Archive{Run: a.Run, Cluster: a.Cluster}, []string{}
	wrong := func(key string) bool { return seen[key] == backups.Altered || seen[key] == backups.Missing }
	for _, s := range p.Steps {
		if s.Load == nil {
			continue
		}
		for i, made := range s.Load.Copies {
			if key := "c" + strconv.Itoa(i); wrong(key) {
				made.Seen, made.SeenAt = seen[key], c.Asked
				news.Copies, bad = append(news.Copies, made), append(bad, made.Place+" is "+made.Seen)
			}
		}
	}
	if wrong("node") {
		news.Seen, bad = seen["node"], append(bad, a.Place()+" is "+seen["node"])
	}
	if len(bad) > 0 {
		v.Archives, v.News, v.Concern = []backups.Archive{news}, true, true
	}
	if res.OK() && seen["state"] == "there" {
		if len(bad) > 0 {
			v.Summary = "Not used: " + list(bad) + "."
		}
		return v
	}
	v.Outcome = Failed
	again := Advise("When that is fixed, try again.")
	if f, failed := putFailure(p, rs); failed && len(bad) == 0 {
		why := f.Text
		if seen["why"] != "" {
			why = kato.Quotation(seen["why"], 300)
		}
		v.Summary, v.Next = "The backup wasn't copied: "+why+".", f.Fix.And(again)
		return v
	}
	left := ", and a partial copy may be left on the node"
	if clean, ran := rs.find(stepClean, ""); ran && clean.OK() {
		left = ", and no partial copy is left on the node"
	}
	v.Summary = "The backup wasn't copied" + left + ": " + list(bad) + "."
	if len(bad) == 0 {
		v.Summary = "The backup wasn't copied: the step didn't run."
	}
	v.Next = Advise("To see other backups, type %s.", c.command("backups"))
	return v
}

// putFailure says why the first step of a transfer failed. It ignores clean-up steps and tolerated steps.
func putFailure(p Plan, rs Results) (failure, bool) {
	for _, s := range p.Steps {
		if r, ran := rs.Find(s.ResultKey(), s.Node); ran && !s.Always && !s.Tolerate && !r.OK() {
			return whyFailed(r, cleanExit)
		}
	}
	return failure{}, false
}
