package als

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/als/kato"
	"alsbot/backups"
)

// Imports: `kato data import` wipes the cluster's data and replaces it with an
// archive's or a running old core's.

//go:embed node/import_probe.sh
var importProbe string

const (
	dataImport       = "data import"
	opImportNodeName = "import node"
)

var (
	probeArchive = stepID{"archive", "read the archive"}
	probeAdmins  = stepID{"admins", "see that the first user is set up"}
	stepImport   = stepID{"import", "import"}
)

const importDetail = "This first wipes the cluster's data. Use a new cluster, or export first.\n" +
	"SOURCE is a .tgz on the core (on the node, for `import node`), the ID of a backup, or the host name of the old, running core.\n" +
	"`latest` is the cluster's own last verified backup. It becomes that backup's ID before anyone approves.\n" +
	"Ten lower-case letters and digits are always an ID, so write a host name with its domain. " +
	"A backup may belong to another cluster if you are an operator there too.\n" +
	"A backup that isn't on the node is copied to the login user's home there, and removed afterwards.\n" +
	"For a host name, ssh and sudo must work there without prompts. " +
	"alsbot checks this first, because a prompt during the import would leave the cluster wiped.\n" +
	"If the free disk is too small for the unpacked archive, or for the old core's services and droplets, alsbot only warns.\n" +
	"An import doesn't include external databases or DEAs. Applications with database settings from staging must be staged again; " +
	"a restart isn't enough."

const importProof = "kato reports no failed part or application, " + newEntryWords +
	", and the roles run. If neither the log nor the history can be read, the import is not confirmed."

var legacyFlags = []Flag{
	{Name: "fix-app-paths", Help: "rewrite /app paths of applications from an old version", Since: "3.4"},
	{Name: "timeout", Label: "Seconds for staging", Kind: KindSeconds,
		Help: "the time limit for staging each application from an old version", Since: "3.4"},
}

var opImportCluster = importOp("import cluster", "replace the whole cluster's data with data from a backup or an old core", "", nil).
	withAlias("restore").
	listed(TopicBackup, 30, "WIPE, restore")

var opImportNode = importOp(opImportNodeName, "replace one node's data with data from a backup or an old core", "export node",
	[]Flag{{Name: flagNode, Kind: KindIP, Help: "this node; without it, the core"}}).
	listed(TopicBackup, 50, "WIPE and restore one node")

// importOp returns an import. It is proven by what kato names, a new entry of
// its log or history and the running roles. Only the owners of the applications can
// see more.
func importOp(name, summary, restores string, flags []Flag) Operation {
	flags = append(flags, legacyFlags...)
	return Operation{
		Name: name, Also: "restore recover", Shell: katoData(name), Family: familyData, Effect: always(Destroy), Survey: true, Archives: true,
		Relies: true, AnyCluster: true, Restores: restores,
		Leaves:  func(r Request) bool { return !fromArchive(r) && !fromBackup(r) && r.Arg(0) != latest },
		Summary: summary, Detail: importDetail,
		Loses:   "Present users, apps and service data are lost. External databases aren't restored",
		Proof:   importProof,
		Example: name + " /mnt/nas/helion-backup.tgz @fresh",
		Asks:    "WIPE {target} and restore {backup}",
		Params: []Param{{Name: "SOURCE", Kind: KindSource, Names: NamesBackup,
			Help: "an archive on the node, the ID of a backup, `latest`, or the old core's host name"}},
		Flags: append(flags, slices.DeleteFunc(contentFlags(), func(f Flag) bool {
			return f.Name == onlyUsers
		})...),
		Checks: importChecks,
		Plan:   planImport,
		Judge:  judged(importEnding),

		LeavesPartialChange: isImportStep, EarlierWants: earlierImportWants,
	}
}

func isImportStep(s Step) bool { return s.Key == stepImport.key }

func importNode(r Request, c Cluster) string {
	if r.Has(flagNode) {
		return c.at(r.Flag(flagNode))
	}
	return Core
}

// wholeCluster reports whether an import replaces the data of all nodes.
func wholeCluster(r Request) bool { return r.Operation != opImportNodeName }

// OldCore returns the host of the old core from which a request imports; "" if it names
// none.
func (op Operation) OldCore(r Request) string {
	if len(op.Params) == 0 || op.Params[0].Kind != KindSource || fromArchive(r) || fromBackup(r) || r.Arg(0) == latest {
		return ""
	}
	return r.Arg(0)
}

func fromArchive(r Request) bool { return strings.HasPrefix(r.Arg(0), "/") }

func importChecks(r Request, c Cluster) ([]Step, error) {
	if err := c.hasNode(r.Flag(flagNode)); err != nil {
		return nil, err
	}
	if err := c.hasFlags(r, legacyFlags); err != nil {
		return nil, err
	}
	on := importNode(r, c)
	source := []Step{archiveProbe(on, r.Arg(0))}
	switch {
	case fromBackup(r):
		var err error
		if source, err = sourceProbes(r, c); err != nil {
			return nil, err
		}
	case !fromArchive(r):
		source = oldCoreProbes(r.Arg(0), on)
	}
	probes := append(source, roomProbe(on), c.probe(probeAdmins, "config", "get", "cloud_controller_ng", "admins"))
	probes = append(probes, historyProbes(c, on)...)
	return append(probes, c.probesFor(importNeeds(r, c))...), nil
}

func archiveProbe(node, file string) Step {
	return probeArchive.probe(node, script(mountOf+archiveRead+importProbe, "alsbot-archive", file)).within(2 * time.Hour)
}

// importNeeds returns an import's preconditions: what would ask a question,
// refuse or be missing in the middle. What kato really needs depends on the
// contents, so some only warn.
func importNeeds(r Request, c Cluster) []Need {
	on := importNode(r, c)
	needs := []Need{{sudoAsksNothing, on, true}, {Check: notInMaintenance, Node: Core}, {Check: rolesRun, Node: Core}}
	needs = append(needs, noOtherJobs(on)...)
	if wholeCluster(r) && len(c.Nodes) > 1 {
		needs = append(needs, Need{coreReaches, Core, true})
	}
	return needs
}

func planImport(r Request, c Cluster, rs Results) (Plan, error) {
	p := newPlan(r, Destroy)
	p.Patience = patience
	if err := c.hasNode(r.Flag(flagNode)); err != nil {
		return p, err
	}
	var comes importSize
	var bring []Step // what comes before the import; what removes temporary files comes after it
	source := r.Arg(0)
	switch {
	case fromBackup(r):
		source, comes, bring = backupFindings(r, c, rs, &p)
	case fromArchive(r):
		source, comes, bring = archiveFindings(r, c, rs, &p)
	default:
		comes = oldCoreFindings(r, c, rs, &p)
	}
	p.checkNeeds(c, importNeeds(r, c), rs)
	adminFindings(rs, &p)
	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}
	checkImportRoom(&p, c, importNode(r, c), comes, rs)
	mode := "--cluster"
	if !wholeCluster(r) || c.Micro() {
		mode = "--only-this-node"
	}
	argv := append(c.kato("data", "import", mode), exportFlags(r)...)
	if r.Has("fix-app-paths") {
		argv = append(argv, "--fix-app-paths")
	}
	if r.Has("timeout") {
		argv = append(argv, "--timeout", r.Flag("timeout"))
	}
	p.Facts = append([]Fact{{"source", "source", r.Arg(0)}, {"node", "node", nodeWords(importNode(r, c))}}, p.Facts...)
	p.Steps = []Step{stepImport.on(importNode(r, c), append(argv, source))}
	after := slices.IndexFunc(append(bring, Step{Always: true}), func(s Step) bool { return s.Always })
	p.Steps = slices.Insert(bring, after, p.Steps...)
	if !r.rehearses() {
		p.Findings.add(wipeWarning(c))
	}
	p.Verify = append([]Step{c.probe(probeRolesAfter, "status")}, historyAfter(c, rs, dataImport)...)
	var pairs []roleOn
	status, _ := c.status(rs, probeRoles)
	for _, ip := range status.Nodes("") {
		for _, role := range status.Roles(ip) {
			pairs = append(pairs, roleOn{role, ip})
		}
	}
	p.Roles = pairs
	p.note(factBytes, strconv.FormatInt(comes.bytes, 10))
	p.Notes = append(append(p.Notes, p.lastTime(c)...),
		"The import doesn't include external databases or DEAs; applications with database settings from staging must be staged again.")
	noteHistory(&p, rs, dataImport)
	p.want(c, rs, "", importWants(pairs)...)
	return p, nil
}

// wipeWarning warns of what an import wipes, and tells whether a backup could
// restore it.
func wipeWarning(c Cluster) Finding {
	f := Finding{Level: Warn, Key: "wipe-without-backup", Text: "@" + c.Name + " has no verified backup",
		Fix: Advise("To back up first, type %s.", c.command("export", "cluster"))}
	if last := c.History.Backup; last != nil {
		f.Key = "wipe"
		f.Text = fmt.Sprintf("@%s's last verified backup is %s old%s%s", c.Name, age(c.now(), last.Taken()), last.LeftOut(), last.ButUnseen())
		if last.Unseen() != "" { // who approved relied on it
			f.Key = "wipe-unseen-backup"
		}
	}
	return f
}

// ReadAtPath returns the SHA-256 of the archive that the checks of an import have read at the
// path that it names; "" if there is none.
func ReadAtPath(r Request, rs Results) string {
	probe, _ := rs.find(probeArchive, "")
	if !fromArchive(r) {
		return ""
	}
	return keyValues(probe.Output)["sha256"]
}

// originFindings names the run that made an archive with this SHA-256, and says what the
// import of that backup by its ID would say.
func originFindings(r Request, c Cluster, sum string, p *Plan) {
	made := func(a backups.Archive) bool { return a.SHA256 == sum }
	i := slices.IndexFunc(c.History.Archives, func(a backups.Archive) bool { return made(a) && a.Verdict == backups.Verified })
	if i < 0 { // a node may have given the bytes of a verified one another name since
		i = slices.IndexFunc(c.History.Archives, made)
	}
	if i >= 0 {
		a := c.History.Archives[i]
		p.Facts = append(p.Facts, Fact{"archive", "archive", "of " + a.Origin() + ", begun " + c.clock(a.Taken())})
		if a.Cluster != c.Name {
			p.Facts = append(p.Facts, Fact{"from", "from", "@" + a.Cluster})
		}
		p.Findings = append(append(p.Findings, archiveDoubts(a)...), sourceFindings(r, a, c)...)
		return
	}
	for _, a := range c.History.Archives {
		switch {
		case a.Gone != "" || a.Path != r.Arg(0):
		case c.at(a.Node) == importNode(r, c):
			p.Findings.warn(fmt.Sprintf("%s has changed since run %s made it: its SHA-256 is different", a.Path, a.Run),
				Advise("Find out who changed it."))
		default: // the filesystem may be shared
			p.Findings.warn(fmt.Sprintf("%s isn't the backup that run %s made at this path on %s: its SHA-256 is different", a.Path, a.Run,
				nodeWords(a.Node)), Advise("To import that backup, name its ID, %s.", Typed(a.Run)))
		}
	}
}

// importSize is how much data an import brings, as far as a probe can tell.
type importSize struct {
	bytes   int64  // at least; 0 if not known
	words   string // for people: what was measured and what was not
	archive int64  // bytes of the archive if it comes to the same disk first
}

// checkImportRoom compares the free disk of the node on which kato runs with
// the size of the import. It only warns, since some data may belong on other
// nodes.
func checkImportRoom(p *Plan, c Cluster, node string, comes importSize, rs Results) {
	disk := room("disk", "free", addSizes(comes.bytes, comes.archive), Warn,
		"an import wipes first, and a full disk would then leave only part of the new data",
		Advise("Make room on NODE first. Data for other nodes or filesystems must fit there: check with %s.", Typed("df")))
	if f, found := (Need{disk, node, true}).Finding(c, rs); found {
		p.Findings.add(f)
	}
	if comes.words != "" {
		p.Notes = append(p.Notes, comes.words)
	}
	probe, _ := rs.find(probeRoom, node)
	if free, err := strconv.ParseInt(keyValues(probe.Output)["free"], 10, 64); err == nil {
		p.Notes = append(p.Notes, size(free)+" of disk space is free on "+nodeWords(node)+".")
	}
}

// archiveFindings checks the archive at a path against what an import needs. It returns the path
// that kato imports, how much it unpacks to, and the steps before.
func archiveFindings(r Request, c Cluster, rs Results, p *Plan) (file string, comes importSize, steps []Step) {
	probe, _ := rs.find(probeArchive, "")
	seen := keyValues(probe.Output)
	who := nodeWords(probe.Node)
	stop := func(fix Advice, format string, args ...any) {
		p.Findings.stop(fmt.Sprintf(format, args...), fix)
	}
	another := func(fix Advice, format string, args ...any) {
		stop(fix, format, args...)
		p.Findings[len(p.Findings)-1].Fix.Reword = true
	}
	switch {
	case seen["state"] == "missing":
		stop(Advise("Copy it there, or name another SOURCE."), "there is no %s on %s", r.Arg(0), who)
	case seen["state"] == "other":
		another(Advise("Name an archive."), "%s on %s isn't a regular file", r.Arg(0), who)
	case seen["state"] == "unreadable":
		stop(Advise("Give the system user read access."), "%s on %s couldn't be read", r.Arg(0), who)
	case seen["state"] == "damaged", seen["state"] == "read" && seen["tar"] != "0":
		another(Advise("Use a different archive."), "%s on %s is damaged: %s", r.Arg(0), who,
			cmp.Or(kato.Quotation(seen["why"], 200), "it can't be read in full"))
	case seen["state"] != "read" || !sumPattern.MatchString(seen["sha256"]):
		if f, bad := whyFailed(probe, cleanExit); bad {
			p.Findings.add(f.Finding)
			break
		}
		stop(Advise("Try again."), "%s on %s couldn't be checked", r.Arg(0), who)
	case seen["files"] == "0":
		another(Advise("Use a different archive."), "%s on %s contains no files", r.Arg(0), who)
	default:
		p.Facts = append(p.Facts, Fact{"sha256", "sha256", seen["sha256"]})
		comes.archive, _ = strconv.ParseInt(seen["size"], 10, 64)
		comes.bytes, _ = strconv.ParseInt(seen["unpacked"], 10, 64)
		comes.words = fmt.Sprintf("The archive has %s and %s files, and unpacks to %s. The node read it in full.", size(comes.archive),
			kato.QuotedName(seen["files"], 20), size(comes.bytes))
		originFindings(r, c, seen["sha256"], p)
		heldFindings(r, c, strings.Fields(seen["holds"]), "the archive", p)
		p.note(factRecorded, strings.Join(runsThatMade(c, importNode(r, c), r.Arg(0), seen["sha256"], readMount(seen)), " "))
		comes.archive = 0
		return r.Arg(0), comes, []Step{same(importNode(r, c), r.Arg(0), seen["sha256"])}
	}
	return "", comes, nil
}

var services = []string{"filesystem", "harbor", "mysql", "postgresql", "mongodb", "memcached", "redis", "rabbit", "rabbit3"}

// adminFindings stops the import if the cluster's first user is not set up.
func adminFindings(rs Results, p *Plan) {
	admins, err := readStep(rs, probeAdmins, kato.ReadList)
	switch {
	case err != nil:
		p.Findings.warn("alsbot couldn't check whether the first user is set up: "+err.Error(),
			Advise("Set up the first user in the console and accept the terms before an import."))
	case len(admins) == 0:
		p.Findings.stop("the first user isn't set up", Advise("Open the cluster's console, create the first user and accept the terms."))
	}
}
