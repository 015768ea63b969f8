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
	Archive         backups.Archive
	Node            string
	To              string // To is the target path as a person typed it, or "".
	Dir, Base, Temp string
	nth             int    // nth tells the deliveries of one plan apart.
	real            string // real is Dir with its links resolved. ReadTarget sets it.
}

// Usable returns the archive that a command names by its run's ID, if it can
// still be read somewhere. It may be another cluster's.
func Usable(c model.Cluster, id string) (backups.Archive, error) {
	see := model.Advise("To see the backups, type %s.", c.Command("backups"))
	i := slices.IndexFunc(c.History.Archives, func(a backups.Archive) bool { return a.Run == id })
	if i < 0 {
		return backups.Archive{}, model.Refuse(see, "there is no backup with the ID %s", id)
	}

	a := c.History.Archives[i]
	switch {
	case a.Path == "":
		return a, leftNothing(c, a)
	case HasSnapshot(a):
	case SnapshotOf(a) != nil:
		return a, withoutSnapshot(c, a)
	// Without a good copy, only the original is left. Its node must be on record, and it must be unchanged there.
	case len(a.GoodCopies()) == 0 && (a.Node == "" || !a.OnNode()):
		again := model.Advice{}
		if slices.ContainsFunc(a.Places(), func(one backups.Copy) bool { return one.Seen != backups.Missing }) {
			again = model.Advise("It was found changed. To read it again, type %s. If it is sound, you can use it.",
				model.Typed("backups verify "+id+" @"+a.Cluster))
		}
		return a, model.Refuse(again.And(see), "no usable copy of backup %s is left", id)
	}

	return a, nil
}

// Probe returns the step that inspects the target. If a file of the archive's size is there, the step computes its SHA-256.
func (t Delivery) Probe() model.Step {
	return t.own(probePut).Probe(t.Node, backupsPutProbe.Command(t.Dir, t.Base, t.Temp,
		strconv.FormatInt(t.Archive.Size, 10))).WithLimit(model.ReadLimit)
}

// own returns the ID that a step has in this delivery.
func (t Delivery) own(id model.StepID) model.StepID {
	if t.nth == 0 {
		return id
	}
	return id.For(strconv.Itoa(t.nth+1), "")
}

// Target returns the path that the archive gets.
func (t Delivery) Target() string { return path.Join(t.real, t.Base) }

// ReadTarget reads the result of Probe. The result "there" is true if the archive is already at the target. The findings report
// obstacles, such as a different file at the target or too little space.
func (t *Delivery) ReadTarget(rs model.Results) (there bool, mount backups.Mount, out model.Findings) {
	stop := func(fix model.Advice, format string, args ...any) {
		out.Stop(fmt.Sprintf(format, args...), fix)
	}
	probe, ok := rs.Of(t.own(probePut), "")
	if !ok {
		stop(model.Advise("Try again."), "alsbot didn't check the target's directory")
		return false, mount, out
	}

	seen := model.KeyValues(probe.Output)
	t.real = seen["real"]
	mount = ReadMount(seen)
	who := model.NodeName(t.Node)
	if seen["target"] == "file" && seen["sha256"] == t.Archive.SHA256 {
		return true, mount, nil
	}

	name := TargetArg{Value: cmp.Or(t.To, t.Dir), Word: "--to PATH"}
	if f, bad := name.Finding(probe, seen, t.Base); bad {
		return false, mount, []model.Finding{f}
	}

	if seen["target"] == "file" {
		stop(model.Advise("Move it away, or name another path with %s.", model.Typed("--to")), "%s on %s is a different file, not backup %s",
			t.Target(), who, t.Archive.Run)
	}

	switch free, err := strconv.ParseInt(seen["free"], 10, 64); {
	case err != nil:
		out = append(out, model.Finding{Level: model.Warn, Key: "unseen-free-space", Subjects: []string{t.Node},
			Text: "the free space in " + t.real + " on " + who + " couldn't be read",
			Fix:  model.Advise("Check with %s there.", model.Typed("df"))})
	case free < t.Archive.Size:
		fix := model.Advise("Make room, or name a path on another filesystem with %s.", model.Typed("--to"))
		// Imports and procedures use a private directory, and have no --to flag.
		if strings.HasPrefix(t.Base, t.Temp) {
			fix = model.Advise("Make room there: alsbot works with a private copy.")
		}
		out = append(out, model.Finding{Level: model.Stop, Key: "free-space", Subjects: []string{t.Node}, Volatile: true,
			Text: fmt.Sprintf("%s is free in %s on %s, but the backup needs %s", prose.Size(free), t.real, who, prose.Size(t.Archive.Size)),
			Fix:  fix})
	}

	return false, mount, out
}

// Steps returns three steps: one prepares a temporary directory, the given one transfers the archive, and the last one removes the
// temporary directory.
func (t Delivery) Steps(mount backups.Mount, bring model.Step) []model.Step {
	prepare := PrepareScript.Command(t.real, t.Temp, MountLines(mount))
	return []model.Step{
		model.StepPrepare.Step(t.Node, prepare).WithLimit(model.ProbeLimit),
		bring,
		{Key: model.StepClean.Key, Name: model.StepClean.Label + " in " + path.Join(t.real, t.Temp), Node: t.Node,
			Argv: CleanScript.Command(path.Join(t.real, t.Temp)), Always: true, Limit: model.ProbeLimit},
	}
}

// LoadStep returns the step that brings a backup from its best copy.
func (t Delivery) LoadStep() model.Step {
	a := t.Archive
	load := &model.Load{Archive: a.Run, Cluster: a.Cluster, Copies: a.GoodCopies(), Size: a.Size, SHA256: a.SHA256}
	if a.OnNode() && a.Node != "" {
		load.Node, load.Send = a.Node, SendScript.Command(a.Path, strconv.FormatInt(a.Size, 10))
	}
	argv := backupsPut.Command(path.Join(t.real, t.Temp, "archive.tgz"), t.Target(), strconv.FormatInt(a.Size, 10),
		a.SHA256)
	return model.Step{Key: t.own(stepPut).Key, Name: stepPut.Label, Node: t.Node, Argv: argv, Repeatable: true, Limit: FetchLimit, Load: load}
}

// Secrets warns if a backup, which contains passwords and keys, goes to a node other than the core. The core has them anyway.
func (t Delivery) Secrets(c model.Cluster) []model.Finding {
	if t.Node == model.Core {
		return nil
	}

	who := t.Node
	has := "may have"
	if n, _ := c.Node(t.Node); len(n.Roles) > 0 {
		who += " (" + prose.List(n.Roles) + ")"
	}
	if t.Archive.Whole() || t.Archive.IsBeforeRestore() {
		has = "has"
	}

	return []model.Finding{{Level: model.Warn, Key: "secrets", Subjects: []string{t.Node},
		Text: fmt.Sprintf("the backup %s the passwords and keys of @%s, and a copy goes to %s", has, t.Archive.Cluster, who)}}
}

// Facts returns the facts that identify a backup to approvers. They don't change while the backup stays the same.
func Facts(a backups.Archive, c model.Cluster) []model.Fact {
	from := "@" + a.Cluster
	if a.Version != "" {
		from += ", kato " + printed.QuotedName(a.Version, 60)
	}
	return []model.Fact{{Key: "archive", Name: "archive", Value: "of " + a.Origin() + ", begun " + c.FormatTime(a.Taken())},
		{Key: "from", Name: "from", Value: from},
		{Key: "sha256", Name: "sha256", Value: a.SHA256}}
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
func DeliveryVerdict(c model.Cluster, a backups.Archive, p model.Plan, rs model.Results) model.Verdict {
	v := model.Verdict{Outcome: model.Succeeded, Whole: true}
	var res model.Result
	for _, s := range p.Steps {
		if s.Load != nil && s.Load.Archive == a.Run {
			res, _ = rs.Find(s.ResultKey(), model.AnyNode)
		}
	}

	seen := model.KeyValues(res.Output)
	news := backups.Archive{Run: a.Run, Cluster: a.Cluster}
	bad := []string{}
	wrong := func(key string) bool { return seen[key] == backups.Altered || seen[key] == backups.Missing }

	for _, s := range p.Steps {
		if s.Load == nil || s.Load.Archive != a.Run {
			continue
		}

		for i, made := range s.Load.Copies {
			// The transfer reports on each copy that it has tried as c0, c1 and so on, and on the original as "node".
			if key := "c" + strconv.Itoa(i); wrong(key) {
				made.Seen, made.SeenAt = seen[key], c.Asked
				news.Copies = append(news.Copies, made)
				bad = append(bad, made.Place+" is "+made.Seen)
			}
		}
	}

	if wrong("node") {
		news.Seen = seen["node"]
		bad = append(bad, a.Place()+" is "+seen["node"])
	}

	if len(bad) > 0 {
		v.Archives = []backups.Archive{news}
		v.ShouldNotify = true
		v.Concern = true
	}

	if res.OK() && seen["state"] == "there" {
		if len(bad) > 0 {
			v.Summary = "Not used: " + prose.List(bad) + "."
		}
		return v
	}

	v.Outcome = model.Failed
	// No location was readable, and one will be after it is thawed.
	if seen["archived"] != "" && res.Trouble != "" {
		v.Summary = "The backup wasn't copied: " + prose.List(append([]string{printed.Printable(seen["archived"], 600)}, bad...)) + "."
		v.Next = model.Advise("%s.", printed.Printable(seen["thaw"], 900))
		return v
	}

	again := model.Advise("When that is fixed, try again.")
	if f, failed := putFailure(p, rs); failed && len(bad) == 0 {
		why := f.Text
		if seen["why"] != "" {
			why = printed.Quotation(seen["why"], 300)
		}
		v.Summary = "The backup wasn't copied: " + why + "."
		v.Next = f.Fix.And(again)
		return v
	}

	left := ", and a partial copy may be left on the node"
	if clean, ran := rs.Of(model.StepClean, ""); ran && clean.OK() {
		left = ", and no partial copy is left on the node"
	}

	v.Summary = "The backup wasn't copied" + left + ": " + prose.List(bad) + "."
	if len(bad) == 0 {
		v.Summary = "The backup wasn't copied: the step didn't run."
	}

	v.Next = model.Advise("To see other backups, type %s.", c.Command("backups"))
	return v
}

// putFailure says why the first step of a transfer failed. It ignores clean-up steps and tolerated steps.
func putFailure(p model.Plan, rs model.Results) (failure.Cause, bool) {
	for _, s := range p.Steps {
		if r, ran := rs.Find(s.ResultKey(), s.Node); ran && !s.Always && !s.Tolerate && !r.OK() {
			return failure.Why(r, failure.CleanExit)
		}
	}
	return failure.Cause{}, false
}

// PrivateDelivery returns where an import brings a backup: to a private directory in the login user's
// home, until the import has ended.
func PrivateDelivery(c model.Cluster, node, base string) Delivery {
	temp := ".alsbot-" + c.Run
	return Delivery{Node: node, Base: path.Join(temp, base), Temp: temp}
}

// LocalPath returns the path at which the archive may be on the node already; "" if there is none. The
// cluster's backup directory may be shared with the node that made it.
func (t Delivery) LocalPath(c model.Cluster) string {
	a := t.Archive
	switch {
	case a.OnNode() && a.Cluster == c.Name && a.Node != "" && c.StepNode(a.Node) == t.Node:
		return a.Path
	case c.BackupDir != "":
		return path.Join(c.BackupDir, LocalName(a))
	}
	return ""
}

// StepSame identifies the step that UnchangedStep returns.
var StepSame = model.StepID{Key: "same-archive", Label: "compare the archive's SHA-256 with the approved one"}

// UnchangedStep returns the step that keeps kato from importing another archive than the approved one: a nightly export may
// have replaced it.
func UnchangedStep(node, file, sum string) model.Step {
	return StepSame.Probe(node, importSame.Command(file, sum)).WithLimit(model.ReadLimit)
}
