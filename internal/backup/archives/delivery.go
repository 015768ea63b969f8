package archives

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// FetchLimit is how long the transfer of one archive may take.
const FetchLimit = 24 * time.Hour

var (
	probePut = model.StepID{Key: "put-target", Label: "look where the archive goes"}
	stepPut  = model.StepID{Key: "put", Label: "bring the archive to the node"}
)

// Delivery describes the transfer of an archive to a node. ReadTarget must be called before Target, Steps and LoadStep.
type Delivery struct {
	Archive backups.Archive
	Node    string
	To      string // To is the target path as a person typed it, or "".
	Dir     string // Dir is the target's directory; "" is the login user's home.
	Base    string // Base is the target's path within Dir.
	Temp    string // Temp is the name of the private directory in Dir that receives the bytes.
	index   int    // index distinguishes the deliveries of one plan.
	realDir string // realDir is Dir with its links resolved. ReadTarget sets it.
}

// Usable returns the archive that a command names by its run's ID, if the archive can still be read somewhere. It may belong to another
// cluster. With an error, the archive is still returned if it is on record.
func Usable(c model.Cluster, id string) (backups.Archive, error) {
	i := slices.IndexFunc(c.History.Archives, func(archive backups.Archive) bool { return archive.Run == id })
	if i < 0 {
		return backups.Archive{}, model.Refuse(SeeBackups(c), "there is no backup with the ID %s", id)
	}

	archive := c.History.Archives[i]
	// A backup without a path failed, and left no file.
	if archive.Path == "" {
		return archive, refuseFailedBackup(c, archive)
	}
	// A backup in restic needs only its snapshot, and is lost without it.
	if HasSnapshot(archive) {
		return archive, nil
	}
	if SnapshotOf(archive) != nil {
		return archive, refuseLostSnapshot(c, archive)
	}

	hasUsableOriginal := archive.Node != "" && archive.OnNode()
	if hasUsableOriginal || len(archive.GoodCopies()) > 0 {
		return archive, nil
	}

	var readAgain model.Advice
	mayExist := func(place backups.Copy) bool { return place.Seen != backups.Missing }
	if slices.ContainsFunc(archive.Places(), mayExist) {
		readAgain = model.Advise("It was found changed. To read it again, type %s. If it is sound, you can use it.",
			model.Typed("backups verify "+id+" @"+archive.Cluster))
	}
	return archive, model.Refuse(readAgain.And(SeeBackups(c)), "no usable copy of backup %s is left", id)
}

// Probe returns the step that inspects the target. If a file of the archive's size is there, the step computes its SHA-256.
func (d Delivery) Probe() model.Step {
	argv := backupsPutProbe.Command(d.Dir, d.Base, d.Temp, strconv.FormatInt(d.Archive.Size, 10))
	return d.stepID(probePut).Probe(d.Node, argv).WithLimit(model.ReadLimit)
}

// stepID returns the ID that a step has in this delivery. The steps of a plan's later deliveries get a number.
func (d Delivery) stepID(id model.StepID) model.StepID {
	if d.index == 0 {
		return id
	}
	return id.For(strconv.Itoa(d.index+1), "")
}

// Target returns the path that the archive gets.
func (d Delivery) Target() string { return path.Join(d.realDir, d.Base) }

// ReadTarget interprets the check of the path on a node to which a backup is to be copied, and remembers that path's real directory.
// isAtTarget is true if the archive is already there. The findings report blockers, such as a different file or too little free space.
func (d *Delivery) ReadTarget(rs model.Results) (isAtTarget bool, mount backups.Mount, findings model.Findings) {
	probe, ok := rs.Of(d.stepID(probePut), "")
	if !ok {
		findings.Stop("alsbot didn't check the target's directory", model.Advise("Try again."))
		return false, mount, findings
	}

	seen := model.KeyValues(probe.Output)
	d.realDir = seen["real"]
	mount = ReadMount(seen)
	if seen["target"] == "file" && seen["sha256"] == d.Archive.SHA256 {
		return true, mount, nil
	}

	target := TargetArg{Value: cmp.Or(d.To, d.Dir), Word: "--to PATH"}
	if finding, isUnusable := target.Finding(probe, seen, d.Base); isUnusable {
		return false, mount, []model.Finding{finding}
	}

	if seen["target"] == "file" {
		text := fmt.Sprintf("%s on %s is a different file, not backup %s", d.Target(), model.NodeName(d.Node), d.Archive.Run)
		findings.Stop(text, model.Advise("Move it away, or name another path with %s.", model.Typed("--to")))
	}
	return false, mount, append(findings, d.spaceFindings(seen["free"])...)
}

// spaceFindings compares the archive's size with the free bytes in the target's directory, as the probe printed them.
func (d Delivery) spaceFindings(printedFree string) []model.Finding {
	node := model.NodeName(d.Node)
	free, err := strconv.ParseInt(printedFree, 10, 64)
	if err != nil {
		return []model.Finding{{Level: model.Warn, Key: "unseen-free-space", Subjects: []string{d.Node},
			Text: "the free space in " + d.realDir + " on " + node + " couldn't be read",
			Fix:  model.Advise("Check with %s there.", model.Typed("df"))}}
	}
	if free >= d.Archive.Size {
		return nil
	}

	fix := model.Advise("Make room, or name a path on another filesystem with %s.", model.Typed("--to"))
	// Imports and procedures use a private directory, and have no --to flag.
	if strings.HasPrefix(d.Base, d.Temp) {
		fix = model.Advise("Make room there: alsbot works with a private copy.")
	}
	text := fmt.Sprintf("%s is free in %s on %s, but the backup needs %s", prose.Size(free), d.realDir, node, prose.Size(d.Archive.Size))
	return []model.Finding{{Level: model.Stop, Key: "free-space", Subjects: []string{d.Node}, Volatile: true, Text: text, Fix: fix}}
}

// Steps returns three steps: one prepares a temporary directory, the given one transfers the archive, and the last one removes the
// temporary directory.
func (d Delivery) Steps(mount backups.Mount, bring model.Step) []model.Step {
	prepare := PrepareScript.Command(d.realDir, d.Temp, MountLines(mount))
	tempDir := path.Join(d.realDir, d.Temp)
	return []model.Step{
		model.StepPrepare.Step(d.Node, prepare).WithLimit(model.ProbeLimit),
		bring,
		{Key: model.StepClean.Key, Name: model.StepClean.Label + " in " + tempDir, Node: d.Node,
			Argv: CleanScript.Command(tempDir), Always: true, Limit: model.ProbeLimit},
	}
}

// LoadStep returns the step that sends a backup to the target node, which checks its size and SHA-256. The step lists all files that
// the data may come from: the good copies, the best first, and the original.
func (d Delivery) LoadStep() model.Step {
	archive := d.Archive
	size := strconv.FormatInt(archive.Size, 10)
	load := &model.Load{
		Archive: archive.Run,
		Cluster: archive.Cluster,
		Copies:  archive.GoodCopies(),
		Size:    archive.Size,
		SHA256:  archive.SHA256,
	}
	// The original on its node is a possible source too.
	if archive.OnNode() && archive.Node != "" {
		load.Node = archive.Node
		load.Send = SendScript.Command(archive.Path, size)
	}

	tempFile := path.Join(d.realDir, d.Temp, "archive.tgz")
	return model.Step{
		Key:        d.stepID(stepPut).Key,
		Name:       stepPut.Label,
		Node:       d.Node,
		Argv:       backupsPut.Command(tempFile, d.Target(), size, archive.SHA256),
		Repeatable: true,
		Limit:      FetchLimit,
		Load:       load,
	}
}

// Secrets warns if a backup, which contains passwords and keys, goes to a node other than the core. The core has them anyway.
func (d Delivery) Secrets(c model.Cluster) []model.Finding {
	if d.Node == model.Core {
		return nil
	}

	recipient := d.Node
	if node, _ := c.Node(d.Node); len(node.Roles) > 0 {
		recipient += " (" + prose.List(node.Roles) + ")"
	}

	verb := "may have"
	if d.Archive.Whole() || d.Archive.IsBeforeRestore() {
		verb = "has"
	}

	return []model.Finding{{Level: model.Warn, Key: "secrets", Subjects: []string{d.Node},
		Text: fmt.Sprintf("the backup %s the passwords and keys of @%s, and a copy goes to %s", verb, d.Archive.Cluster, recipient)}}
}

// Facts returns the facts that identify a backup to approvers. They don't change while the backup stays the same.
func Facts(a backups.Archive, c model.Cluster) []model.Fact {
	from := "@" + a.Cluster
	if a.Version != "" {
		from += ", kato " + printed.QuotedName(a.Version, 60)
	}
	return []model.Fact{
		{Key: "archive", Name: "archive", Value: "of " + a.Origin() + ", begun " + c.FormatTime(a.Taken())},
		{Key: "from", Name: "from", Value: from},
		{Key: "sha256", Name: "sha256", Value: a.SHA256},
	}
}

// AgeNote says how old the backup is.
func AgeNote(c model.Cluster, a backups.Archive) string {
	return fmt.Sprintf("The backup is %s old. Its size is %s.", prose.Age(c.PlannedAt(), a.Taken()), prose.Size(DataSize(a)))
}

// WarnIfUnverified returns a warning if the backup was never verified.
func WarnIfUnverified(a backups.Archive) []model.Finding {
	if a.Verdict == backups.Verified {
		return nil
	}
	return []model.Finding{{Level: model.Warn, Key: "doubtful-backup", Text: "backup " + a.Run + " is " + a.Verdict,
		Fix: model.Advise("Do not rely on it.")}}
}

// DeliveryVerdict judges the steps that transfer a backup to a node. It also reports copies that turned out altered or missing.
func DeliveryVerdict(c model.Cluster, archive backups.Archive, p model.Plan, rs model.Results) model.Verdict {
	var loads []*model.Load
	// Find the result of the last step that loads this backup.
	var result model.Result
	for _, step := range p.Steps {
		if step.Load != nil && step.Load.Archive == archive.Run {
			loads = append(loads, step.Load)
			result, _ = rs.Find(step.ResultKey(), model.AnyNode)
		}
	}

	v := model.Verdict{Outcome: model.Succeeded, Whole: true}
	seen := model.KeyValues(result.Output)
	update, problems := badSources(c, archive, loads, seen)
	if len(problems) > 0 {
		v.Archives = []backups.Archive{update}
		v.ShouldNotify = true
		v.Concern = true
	}

	if result.OK() && seen["state"] == "there" {
		if len(problems) > 0 {
			v.Summary = "Not used: " + prose.List(problems) + "."
		}
		return v
	}

	v.Outcome = model.Failed
	v.Summary, v.Next = describeFailedDelivery(archive.Cluster, p, rs, result, problems)
	// The file had to come from a host of another cluster.
	if archive.Source != nil && archive.Cluster != c.Name && len(archive.GoodCopies()) == 0 {
		v.Next = model.Advise("Backup %s has no copy, so alsbot has to read its file on %s. "+
			"With backup.fetch in that cluster, later backups don't depend on their host.", archive.Run, HostOf(c, archive)).And(v.Next)
	}
	return v
}

// badSources reports which files of a backup, copies or the original, turned out altered or missing while it was sent to a node.
// It returns the update to the backup's record, and a clause about each such file. loads lists the copies that the transfer could use,
// and seen is its output.
func badSources(c model.Cluster, archive backups.Archive, loads []*model.Load,
	seen map[string]string) (update backups.Archive, problems []string) {
	isBad := func(state string) bool { return state == backups.Altered || state == backups.Missing }
	update = backups.Archive{Run: archive.Run, Cluster: archive.Cluster}

	// The transfer reports on each copy that it tried as c0, c1 and so on, and on the original as "node".
	for _, load := range loads {
		for i, tried := range load.Copies {
			if state := seen["c"+strconv.Itoa(i)]; isBad(state) {
				tried.Seen, tried.SeenAt = state, c.Asked
				update.Copies = append(update.Copies, tried)
				problems = append(problems, tried.Place+" is "+state)
			}
		}
	}
	if state := seen["node"]; isBad(state) {
		update.Seen = state
		problems = append(problems, archive.Place()+" is "+state)
	}

	return update, problems
}

// describeFailedDelivery says why a backup didn't reach its node, and what to do. result is that of the step that transfers the backup,
// and problems describes the sources that the step found altered or missing. owner is the backup's cluster.
func describeFailedDelivery(owner string, p model.Plan, rs model.Results, result model.Result,
	problems []string) (summary string, next model.Advice) {
	seen := model.KeyValues(result.Output)

	// No location was readable, but a copy in archive storage will be readable after it is thawed.
	if seen["archived"] != "" && result.Trouble != "" {
		reasons := append([]string{printed.Printable(seen["archived"], 600)}, problems...)
		return "The backup wasn't copied: " + prose.List(reasons) + ".", model.Advise("%s.", printed.Printable(seen["thaw"], 900))
	}

	seeOthers := model.Advise("To see other backups, type %s.", model.Cluster{Name: owner}.Command("backups"))
	if len(problems) > 0 {
		leftover := ", and a partial copy may be left on the node"
		if clean, ran := rs.Of(model.StepClean, ""); ran && clean.OK() {
			leftover = ", and no partial copy is left on the node"
		}
		return "The backup wasn't copied" + leftover + ": " + prose.List(problems) + ".", seeOthers
	}

	reason, failed := firstFailure(p, rs)
	if !failed {
		return "The backup wasn't copied: the step didn't run.", seeOthers
	}
	why := reason.Text
	if seen["why"] != "" {
		why = printed.Quotation(seen["why"], 300)
	}
	return "The backup wasn't copied: " + why + ".", reason.Fix.And(model.Advise("When that is fixed, try again."))
}

// firstFailure says why the first failed step of a plan failed. It ignores clean-up steps and tolerated steps.
func firstFailure(p model.Plan, rs model.Results) (failure.Cause, bool) {
	for _, step := range p.Steps {
		if step.Always || step.Tolerate {
			continue
		}
		if result, ran := rs.Find(step.ResultKey(), step.Node); ran && !result.OK() {
			return failure.Why(result, failure.CleanExit)
		}
	}
	return failure.Cause{}, false
}

// PrivateDelivery describes the transfer of a backup to a private directory in the login user's home on a node. The file, named base,
// stays there only until the run ends. The caller sets Archive.
func PrivateDelivery(c model.Cluster, node, base string) Delivery {
	temp := ".alsbot-" + c.Run
	return Delivery{Node: node, Base: path.Join(temp, base), Temp: temp}
}

// LocalPath returns the path at which the archive may be on the target node already, or "" if there is none. That is the original's
// path if this node made the archive. Otherwise it is in the cluster's backup directory, which the nodes may share.
func (d Delivery) LocalPath(c model.Cluster) string {
	archive := d.Archive
	isFromThisNode := archive.Node != "" && d.goesToOrigin(c)
	switch {
	case isFromThisNode && archive.OnNode():
		return archive.Path
	case c.BackupDir != "":
		return path.Join(c.BackupDir, LocalName(archive))
	}
	return ""
}

// StepSame identifies the step that UnchangedStep returns.
var StepSame = model.StepID{Key: "same-archive", Label: "compare the archive's SHA-256 with the approved one"}

// UnchangedStep returns the step that checks that a file still has the approved SHA-256. It keeps kato from importing a different
// archive, because a nightly export may have replaced the file.
func UnchangedStep(node, file, sum string) model.Step {
	return StepSame.Probe(node, importSame.Command(file, sum)).WithLimit(model.ReadLimit)
}
