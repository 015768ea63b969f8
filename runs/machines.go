package runs

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/alsroles/leftroles"
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/machine/machinestore"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/ops/ospatch"
	"alsbot/internal/planning/roll"
	"alsbot/store"
)

// This file writes the open items of machines, in the transaction of the step or the reading that changes them.

// itemCommand returns a request as the items of machines name it: without its cluster, time and reason, and without the hosts
// that it skips.
func itemCommand(req model.Request) string {
	req = req.Plain()
	req.Cluster = ""
	req.Reason = ""
	req.Dry = false
	delete(req.Flags, model.FlagSkip)
	return model.Command(req)
}

// nodeFlag matches the flag that chooses nodes, in the command of an item.
var nodeFlag = regexp.MustCompile(` --` + model.FlagNode + ` \S+`)

// rollsLeft returns what a plan needs to tell its own items in the records of a cluster's machines from those of others.
func rollsLeft(tx store.Tx, req model.Request, machines map[string]machine.Record) (turn.Left, error) {
	left := turn.Left{Command: itemCommand(req)}
	for _, record := range machines {
		for _, item := range record.Items {
			if item.Run == "" || slices.Contains(left.AtWork, item.Run) {
				continue
			}
			_, open, err := active.Get(tx, item.Run)
			if err != nil {
				return left, err
			}
			if open {
				left.AtWork = append(left.AtWork, item.Run)
			}
		}
	}
	return left, nil
}

// LeftUnfinished reports whether a run has left a change on a machine that no run has completed since.
func LeftUnfinished(tx store.Tx, r Run) (bool, error) {
	machines, err := machinestore.Of(tx, r.Request.Cluster)
	for _, record := range machines {
		if slices.ContainsFunc(record.Items, func(item machine.Item) bool { return isUnfinishedTurn(item) && item.Run == r.ID }) {
			return true, err
		}
	}
	return false, err
}

// isUnfinishedTurn reports whether an item is an unfinished change that a roll has left. Items about ALS roles have their own rules.
func isUnfinishedTurn(item machine.Item) bool {
	return item.Kind == machine.Unfinished && item.ALS == nil
}

func (r *Run) machineName(node string) machine.Name {
	return machine.Name{Cluster: r.Request.Cluster, Node: r.Cluster.StepNode(node)}
}

// owedItem returns an item that the run opens now.
func (r *Run) owedItem(kind machine.Kind) machine.Item {
	return machine.Item{Kind: kind, Since: time.Now().UTC().Round(0), Run: r.ID, Command: itemCommand(r.Request), Owed: true}
}

// traces returns what each turn of the run's roll has done so far, by node. Turns that haven't begun are left out.
func (r *Run) traces() map[string]roll.Trace {
	if r.Plan == nil || r.Plan.Roll == nil {
		return nil
	}
	turns := map[string][]StepRecord{}
	for i := range r.Steps {
		// The steps of a turn follow each other, so they needn't be copied.
		if node := r.Steps[i].Step.Turn.Node; node != "" {
			turns[node] = r.Steps[i-len(turns[node]) : i+1]
		}
	}
	traces := map[string]roll.Trace{}
	for node, ofTurn := range turns {
		results := r.resultsOf(ofTurn)
		if len(results) == 0 {
			continue
		}
		steps := make([]model.Step, len(ofTurn))
		for i, s := range ofTurn {
			steps[i] = s.Step
		}
		traces[node] = roll.TraceOf(steps, results)
	}
	return traces
}

// recordTurns changes the records of machines by what a run's turns have done since they had the traces in before. Only the
// difference counts, so a late change of an old run opens nothing that another run has closed.
func recordTurns(tx store.Tx, r *Run, before map[string]roll.Trace) (err error) {
	for node, now := range r.traces() {
		if was := before[node]; was != now {
			err = errors.Join(err, machinestore.Update(tx, r.machineName(node), func(record *machine.Record) {
				r.applyTurn(record, node, was, now)
			}))
		}
	}
	return err
}

// applyTurn changes a machine's record by the difference between two traces of its turn.
func (r *Run) applyTurn(record *machine.Record, node string, was, now roll.Trace) {
	follow := func(kind machine.Kind, before, after bool) {
		switch {
		case after && !before:
			record.Open(r.owedItem(kind))
		case before && !after: // The step has turned out never to have begun. What was open before the run stays open.
			record.CloseIf(func(item machine.Item) bool {
				return item.Kind == kind && item.Run == r.ID && !item.Since.Before(r.Started)
			})
		}
	}
	follow(machine.Drained, was.Drained, now.Drained)
	follow(machine.Unfinished, was.Changed, now.Changed)
	follow(machine.Unfinished, was.Relapsed, now.Relapsed)
	if (now.Changed && !was.Changed) || (now.Relapsed && !was.Relapsed) {
		record.Baseline = cmp.Or(r.baselineOf(node), record.Baseline)
	}
	if now.Rebooted && !was.Rebooted {
		record.Close(machine.NeedsReboot)
		record.CloseIf(machine.Item.IsOldService)
	}
	if now.RebootDue && !was.RebootDue {
		r.noteRebootDue(record, now)
	}
	if now.Healthy && !was.Healthy {
		record.Baseline = nil
		record.CloseIf(func(item machine.Item) bool { return isUnfinishedTurn(item) && r.completes(item, now) })
	}
	if now.InService && !was.InService {
		record.Close(machine.Drained)
	}
}

// baselineOf returns the baseline that the run has taken of a host, or nil.
func (r *Run) baselineOf(host string) *baseline.Baseline {
	for i := range r.Steps {
		if r.Steps[i].Step.Turn == (turn.Part{Node: host, Phase: turn.Baseline}) {
			return r.Steps[i].Services.Baseline
		}
	}
	return nil
}

// noteRebootDue records that a machine needs a reboot which its turn hasn't given it. The item keeps the reason of the last reading.
func (r *Run) noteRebootDue(record *machine.Record, t roll.Trace) {
	item := r.owedItem(machine.NeedsReboot)
	item.Owed = t.RebootPromised
	item.BootID = t.BootID
	if known, _ := record.Find(machine.NeedsReboot); !known.Futile {
		item.Subjects = known.Subjects
	}
	record.Open(item)
}

// completes reports whether a turn that has ended healthy completes an unfinished change. The same command does. If it has changed
// the machine, so does that command with another --node, and a built-in command with other packages or flags, which starts only
// from a consistent state.
func (r *Run) completes(item machine.Item, t roll.Trace) bool {
	sameBuiltIn := r.Request.Definition == "" && strings.HasPrefix(item.Command+" ", r.Request.Operation+" ")
	withoutNodes := func(command string) string { return nodeFlag.ReplaceAllString(command, "") }
	sameWork := withoutNodes(item.Command) == withoutNodes(itemCommand(r.Request))
	return item.Command == itemCommand(r.Request) || (sameBuiltIn || sameWork) && t.Changed
}

// recordMachines records what an ended run has seen of its machines.
func recordMachines(tx store.Tx, r *Run) (err error) {
	for _, s := range r.Steps {
		if s.Reboot.State == turn.Rebooted && s.Step.Turn.Node == "" { // A procedure may reboot a node without a roll.
			err = errors.Join(err, machinestore.Update(tx, r.machineName(s.Step.Node), func(record *machine.Record) {
				record.CloseIf(func(item machine.Item) bool {
					return (item.Kind == machine.NeedsReboot || item.IsOldService()) && item.Since.Before(s.Started)
				})
			}))
		}
	}
	err = errors.Join(err, recordLeftOut(tx, r))
	switch {
	case r.Verdict == nil:
		return err
	case r.Effect == model.Read:
		return errors.Join(err, RecordMachines(tx, r.Cluster, r.Verdict.Data))
	}
	return errors.Join(err, recordOS(tx, r, r.Verdict.Data.OS), recordHealth(tx, r.Cluster, r.Verdict.Data.Roles))
}

// recordLeftOut keeps the hosts in sight that `os patch` has left out. Each counts as lacking updates until a reading says otherwise.
func recordLeftOut(tx store.Tx, r *Run) (err error) {
	patches := r.Request.Operation == ospatch.Patch.Name && r.Request.Definition == "" && !r.Request.Dry
	if !patches || r.Plan == nil || r.State != Succeeded && r.Started.IsZero() {
		return nil
	}
	for _, host := range r.LeftOut() {
		err = errors.Join(err, machinestore.Update(tx, r.machineName(host), func(record *machine.Record) {
			if !record.Has(machine.Updates) {
				record.Open(machine.Item{Kind: machine.Updates, Since: time.Now().UTC().Round(0), Run: r.ID, Unread: true})
			}
		}))
	}
	return err
}

// RecordMachines changes the records of a cluster's machines by what a read has found. If a change has ended on the cluster since
// the read was planned, the read may be out of date, and changes nothing.
func RecordMachines(tx store.Tx, c model.Cluster, d model.Data) error {
	if d.OS == nil && d.Roles == nil {
		return nil
	}
	last, err := LastChange(tx, c.Name)
	if err != nil || last != c.Changed {
		return err
	}
	read := &Run{Request: model.Request{Cluster: c.Name}, Cluster: c}
	return errors.Join(recordOS(tx, read, d.OS), recordHealth(tx, c, d.Roles))
}

// recordOS records the waiting updates, the reboots and the old code that a run has read. seen may be nil.
func recordOS(tx store.Tx, r *Run, seen *model.OSReading) (err error) {
	if seen == nil {
		return nil
	}
	at := seen.At
	if at.IsZero() {
		at = time.Now().UTC().Round(0)
	}
	traces := r.traces()
	for _, n := range seen.Nodes {
		t := traces[n.Node]
		need := n.RebootNeed()
		need.Rebooted = t.Rebooted
		err = errors.Join(err, machinestore.Update(tx, r.machineName(n.Node), func(record *machine.Record) {
			record.SeeReboot(need, at)
			if item, open := record.Find(machine.NeedsReboot); open && !item.Futile && t.RebootPromised && (t.Changed || t.Drained) {
				t.BootID = item.BootID
				r.noteRebootDue(record, t)
			}
			if n.Processes != nil {
				record.SeeProcesses(*n.Processes, at)
			}
			if n.Unknown == "" {
				record.SeeUpdates(n.SecurityNames, at)
				record.Fixes = machine.Clocks(record.Fixes, n.Fixes, at)
			}
		}))
	}
	return err
}

// recordHealth closes the unfinished changes of the machines that a reading has found healthy, if a person had acknowledged their
// run by then. A run that retention has removed can't be acknowledged any more, so the reading is enough. seen may be nil.
func recordHealth(tx store.Tx, c model.Cluster, seen *model.RoleCount) error {
	if seen == nil {
		return nil
	}
	if err := leftroles.RecordRunning(tx, c, seen); err != nil { // ALS roles that run again need no acknowledgement.
		return err
	}
	passes := func(host string) bool { return seen.Healthy != nil && slices.Contains(*seen.Healthy, host) }
	if c.IsHosts() && seen.Down > 0 {
		unhealthy := slices.DeleteFunc(slices.Clone(c.NodeNames()), passes)
		if err := machinestore.NoteFailedChecks(tx, c.Name, unhealthy, seen.At); err != nil {
			return err
		}
	}
	all, err := machinestore.Of(tx, c.Name)
	for node, record := range all {
		healthy := passes(node) || !c.IsHosts() && seen.Down == 0
		if !healthy || !record.Has(machine.Unfinished) {
			continue
		}
		acknowledged := func(item machine.Item) bool {
			if !isUnfinishedTurn(item) {
				return false
			}
			left, kept, unread := records.Get(tx, item.Run)
			err = errors.Join(err, unread)
			// A reading compares no services, so it can't end a baseline that nobody has accepted.
			isAccepted := left.Settled != nil && !left.Settled.At.After(seen.At) && record.Baseline == nil
			return unread == nil && (!kept || isAccepted)
		}
		name := machine.Name{Cluster: c.Name, Node: node}
		failed := machinestore.Update(tx, name, func(record *machine.Record) { record.CloseIf(acknowledged) })
		err = errors.Join(err, failed)
	}
	return err
}
