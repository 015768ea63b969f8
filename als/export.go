package als

import (
	"cmp"
	_ "embed"
	"path"
	"strings"
	"time"

	"alsbot/als/state"
	"alsbot/backups"
)

// Exports: kato writes the archive into a private directory beside the target,
// the node reads it back, alsbot weighs what it has read, and only then the
// archive gets the target's name.

const familyData = "data"

var (
	stepPrepare      = stepID{"prepare", "make a private directory"}
	probeTarget      = stepID{"target", "look at the target"}
	probeTargetAfter = stepID{"target-after", "look at the target again"}
	stepExport       = stepID{"export", "export"}
	stepSettle       = stepID{"settle", "read the archive back"}
	stepKeep         = stepID{"keep", "give the archive its name"}
	stepClean        = stepID{"clean", "remove the temporary archive"}
)

//go:embed node/export_probe.sh
var exportProbe string

//go:embed node/export_prepare.sh
var exportPrepare string

//go:embed node/export_keep.sh
var exportKeep string

// archiveRead has the shell functions that read an archive to its end.
//
//go:embed node/archive_read.sh
var archiveRead string

//go:embed node/export_settle.sh
var exportSettle string

// stamp has the shell function that tells whether somebody wrote to a file.
//
//go:embed node/stamp.sh
var stamp string

//go:embed node/export_clean.sh
var exportClean string

const exportDetail = "kato writes the archive to a private directory next to FILE. The node then reads it in full. " +
	"It gets FILE's name, with mode 0600, only if it is verified.\n" +
	"The verdict is verified, suspect (kept next to FILE as .suspect.tgz; FILE isn't touched) or failed (removed).\n" +
	"Suspect: kato reports that a part failed, a file changed while kato read it and kato's status isn't 0, " +
	"the SHA-256 is that of an earlier archive, something is missing that all recent archives had, " +
	"it contains no files or an empty database dump, it is under backup.band of the usual size (by default half), " +
	"it unpacks to over 200 times its size, or the file at FILE changed after planning.\n" +
	"If its size is the only doubt, an approver can accept it with `backups accept ID`.\n" +
	"Failed: gzip or tar can't read it, the two zero blocks at the tar's end are missing, data follows the tar or the gzip, " +
	"or it is larger than backup.max_size.\n" +
	"A scheduled export replaces an earlier scheduled one at FILE, unless an import needs that. " +
	"Any other file there is kept next to it, with -before- and the run's ID in its name. " +
	"Retention applies to it if you or a schedule exported it.\n" +
	"alsbot refuses to export if the directory's filesystem was mounted at the last export there and isn't now.\n" +
	"Without FILE, the archive goes to the cluster's backup directory or, without one, the login user's home, with its start time in its name.\n" +
	"It doesn't include external databases, applications' database settings from staging, or DEAs."

var opExportCluster = exportOp("export cluster", "export the whole cluster to an archive, and read it back", nil).withAlias("backup").
	listed(TopicBackup, 10, "take a backup")

var opExportNode = exportOp("export node", "export one node to an archive, and read it back",
	[]Flag{{Name: flagNode, Kind: KindIP, Help: "this node; without it, the node with the filesystem role"}}).
	listed(TopicBackup, 40, "back up one node")

// exportOp returns an export. It is proven by the archive, read back to its
// end.
func exportOp(name, summary string, flags []Flag) Operation {
	flags = append(flags, Flag{Name: "maintenance", Help: "turn maintenance mode on, then restore its previous state"})
	return Operation{
		Name: name, Also: "backup dump save", Shell: katoData(name), Family: familyData, Effect: always(Change), Survey: true, Earlier: true,
		Summary: summary, Detail: exportDetail,
		Proof:   "the node reads the whole archive with gzip and tar, nothing makes it suspect, and FILE has the size that was read.",
		Example: name + " /mnt/nas/helion-backup.tgz @prod",
		Asks:    "Back up {target}",
		Params:  []Param{{Name: "FILE", Kind: KindArchive, Optional: true, Help: "an absolute path on the node that ends in .tgz"}},
		Flags:   append(flags, contentFlags()...),
		Checks:  exportChecks,
		Plan:    planExport,
		Judge:   judged(exportEnding),

		LeavesPartialChange: noStep, ComputeFigures: exportFigures, AlignPlan: withArchiveNameOf, EarlierWants: earlierExportWants,
	}
}

// katoData returns kato's own words for an export or import.
func katoData(name string) []string {
	name = strings.NewReplacer(" cluster", " --cluster", " node", " --only-this-node").Replace(name)
	return []string{"data " + name, name}
}

// contentFlags returns kato's flags that choose the contents of an export.
func contentFlags() []Flag {
	var out []Flag
	words := strings.NewReplacer("exclude-", "", "mongodb", "MongoDB", "db", "database", "aok", "sign-in (AOK)", "rest", "REST",
		"mysql", "MySQL", "postgresql", "PostgreSQL", "rabbit3", "RabbitMQ 3", "rabbit", "RabbitMQ", "-", " ")
	add := func(group, help string, names ...string) {
		for _, n := range names {
			out = append(out, Flag{Name: n, Label: words.Replace(n), Group: group, Help: help})
		}
	}
	contents := []string{"droplets", "packages", "resources", "license", "db-encryption-key", "main-db", "aok-db", "aok-config",
		"helion-rest-db", "stackato-rest-db", "filesystem", "harbor", "mysql", "postgresql", "mongodb", "memcached", "redis", "rabbit", "rabbit3"}
	var exclude []string
	for _, n := range contents {
		exclude = append(exclude, "exclude-"+n)
	}
	for _, n := range []string{"harbor", "mysql", "postgresql", "mongodb", "memcached", "redis", "rabbit", "rabbit3"} {
		exclude = append(exclude, "exclude-"+n+"-data", "exclude-"+n+"-metadata")
	}
	exclude = append(exclude, "exclude-filesystem-data", "exclude-filesystem-user-creation")
	add("CONTENT", "what to include; without any, all but resources and aok-config; only exports take the last",
		append(contents, onlyUsers)...)
	out[len(out)-1].Since = "3.4.2"
	add("exclude-CONTENT", "what to leave out", exclude...)
	return out
}

const onlyUsers = "only-users-orgs"

// exportNode returns the node on which an export runs, as kato names it.
func exportNode(r Request, c Cluster) string {
	if r.Has(flagNode) {
		return r.Flag(flagNode)
	}
	if n, ok := c.NodeWith("filesystem"); ok {
		return n.IP
	}
	return c.CoreIP()
}

func exportChecks(r Request, c Cluster) ([]Step, error) {
	if err := exportAllowed(r, c); err != nil {
		return nil, err
	}
	dir, base, temp, err := exportNames(r, c)
	if err != nil {
		return nil, err
	}
	steps := []Step{targetProbe(probeTarget, c.at(exportNode(r, c)), dir, base, temp)}
	if r.Has("maintenance") {
		steps = append(steps, c.probeMaintenance(probeMaintenance))
	}
	return append(steps, c.probesFor(exportNeeds(r, c))...), nil
}

// exportNeeds returns an export's preconditions, on its node and on the core.
// For a cluster, kato goes by SSH from both to all other nodes. Which of them
// it needs depends on the contents, so that check only warns.
func exportNeeds(r Request, c Cluster) []Need {
	var needs []Need
	if !r.Has(flagNode) {
		needs = append(needs, Need{Check: filesystemNode, Node: Core})
	}
	nodes := []string{c.at(exportNode(r, c))}
	if nodes[0] != Core {
		nodes = append(nodes, Core)
	}
	for _, node := range nodes {
		needs = append(needs, Need{Check: noOtherJob, Node: node})
		if r.Operation == "export cluster" && len(c.Nodes) > 1 {
			needs = append(needs, Need{Check: coreReaches, Node: node, Warn: true})
		}
	}
	return needs
}

func exportAllowed(r Request, c Cluster) error {
	if err := c.hasFlags(r, contentFlags()); err != nil {
		return err
	}
	return c.hasNode(r.Flag(flagNode))
}

func planExport(r Request, c Cluster, rs Results) (Plan, error) {
	p := newPlan(r, Change)
	c.History = comparableHistory(r, c)
	if err := exportAllowed(r, c); err != nil {
		return p, err
	}
	_, base, temp, err := exportNames(r, c)
	if err != nil {
		return p, err
	}
	p.checkNeeds(c, exportNeeds(r, c), rs)
	probe, ok := rs.find(probeTarget, "")
	if !ok {
		p.Findings.stop("alsbot didn't check the target's directory", Advise("Try again."))
		return p, nil
	}
	seen := keyValues(probe.Output)
	if f, bad := (targetArg{cmp.Or(r.Arg(0), c.BackupDir), "FILE"}).finding(probe, seen, base); bad {
		p.Findings.add(f)
		return p, nil
	}
	if r.Arg(0) == "" && seen["target"] == "file" {
		// Another export began in the same second. An archive may replace another
		// one only if a person named the file.
		base, seen["target"] = archiveName(c, true), "absent"
	}
	x := destinationOf(c, c.at(exportNode(r, c)), base, temp, seen)
	if of := otherBackup(r, c, x.node, x.target, x.mount); of != "" && seen["target"] == "file" {
		p.Findings.stop(x.target+" is the backup of "+of, Advise("Name another FILE."))
		return p, nil
	}
	p.Findings = append(append(p.Findings, spaceFindings(c, seen, exportNode(r, c))...), mountFindings(c, x.node, x.dir, x.mount)...)
	if _, full := p.Stopped(); full {
		return p, nil
	}
	p.Facts = []Fact{{"node", "node", nodeWords(exportNode(r, c))}, {"archive", "archive", x.target + x.replaces(seen)},
		{"mount", "filesystem", x.mount.String()}}
	if flags := exportFlags(r); len(flags) > 0 {
		p.Facts = append(p.Facts, Fact{"contents", "contents", strings.Join(flags, " ")})
	}
	p.Steps = exportSteps(r, c, x)
	p.Verify = []Step{targetProbe(probeTargetAfter, x.node, x.dir, base, temp)}
	if r.Has("maintenance") && !withMaintenance(c, &p, rs) {
		return p, nil
	}
	want := exportWant(x.node, x.target)
	p.want(c, rs, "", append([]state.Want{want}, modeWants(p)...)...)
	p.Before[want.Subject] = fileFact(seen)
	if other := otherMount(c, x.node, x.dir, x.mount); other != "" {
		p.Notes = append(p.Notes, other)
	}
	p.Notes = append(append(p.Notes, p.lastTime(c)...),
		"The export doesn't include external databases, applications' database settings from staging, or DEAs.")
	if !r.Has("maintenance") {
		p.Notes = append(p.Notes, "Applications keep writing during the export; --maintenance at least stops deployments.")
	}
	return p, nil
}

// destination says where an export goes.
type destination struct {
	node, dir, temp string // temp is the private directory in dir
	target, suspect string
	was             string        // the size of the file at the target, or absent
	aside           string        // the name that this file gets; "" if the archive replaces it
	mount           backups.Mount // of dir
}

func destinationOf(c Cluster, node, base, temp string, seen map[string]string) destination {
	x := destination{node: node, dir: seen["real"], temp: temp, target: path.Join(seen["real"], base), was: cmp.Or(seen["size"], "absent"),
		mount: readMount(seen)}
	name := strings.TrimSuffix(x.target, ".tgz")
	if seen["suspect"] == "present" { // people may not have looked at it yet
		name += "-" + c.Run
	}
	x.suspect = name + ".suspect.tgz"
	there, known := archiveAt(c, node, x.target, seen["size"], x.mount)
	if seen["target"] == "file" && (!known || !c.Scheduled || !there.Scheduled || there.Held) { // people may rely on it
		x.aside = AsideName(x.target, c.Run)
	}
	return x
}

// replaces says what becomes of the file that is at the target.
func (x destination) replaces(seen map[string]string) string {
	switch {
	case x.aside != "":
		return "; the file that is there is kept as " + path.Base(x.aside)
	case seen["target"] == "file":
		return ", in place of the archive that is there"
	}
	return ""
}

// exportSteps returns an export's steps. Whatever becomes of kato, the node
// reads what it has left: that may be worth keeping as suspect.
func exportSteps(r Request, c Cluster, x destination) []Step {
	private := path.Join(x.dir, x.temp)
	archive := path.Join(private, "archive.tgz")
	return []Step{
		stepPrepare.on(x.node, script(mountOf+exportPrepare, "alsbot-prepare", x.dir, x.temp, mountLines(x.mount))).within(probeLimit),
		stepExport.on(x.node, append(exportArgv(r, c), archive)).tolerated(),
		{Key: stepSettle.key, Name: stepSettle.label, Node: x.node, Argv: script(stamp+archiveRead+exportSettle, "alsbot-settle", archive),
			Figures: []int64{c.MaxSize}, Limit: 6 * time.Hour},
		{Key: stepKeep.key, Name: stepKeep.label, Node: x.node,
			Argv: script(stamp+exportKeep, "alsbot-keep", archive, x.target, x.suspect, x.was, x.aside), Weigh: true, Limit: readLimit},
		stepClean.on(x.node, script(exportClean, "alsbot-clean", private)).always().within(probeLimit),
	}
}

// exportArgv returns kato's command line without the file.
func exportArgv(r Request, c Cluster) []string {
	mode := "--cluster"
	if r.Operation == "export node" || c.Micro() {
		mode = "--only-this-node"
	}
	return append(c.kato("data", "export", mode), exportFlags(r)...)
}

func exportFlags(r Request) []string {
	var out []string
	for _, f := range contentFlags() {
		if r.Has(f.Name) {
			out = append(out, "--"+f.Name)
		}
	}
	return out
}

// Contents lists the flags of an export that choose its contents, in the form
// that Archive stores.
func Contents(r Request) string { return strings.Join(exportFlags(r), " ") }
