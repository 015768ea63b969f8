package runs

import (
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file records what the end of `stacks update` or `stacks undo` means: which images are held back and kept, and what a broken host
// needs next. It also carries out `os.on_failure: undo` for images, which takes a single step.

// SwitchedStacks returns the changes of images that a run has sent to its hosts, each with the backup that the run took of its stack.
func (r *Run) SwitchedStacks() (changes []model.StackChange) {
	made := BackupsMadeBy(r)
	for _, s := range r.Steps {
		stack, isSwitch := stacks.SwitchedBy(s.Step)
		if !isSwitch || !s.Sent {
			continue
		}

		change, _ := r.Plan.Images.ChangeOf(s.Step.Node, stack)
		for _, b := range made {
			if b.Node == change.Host && b.File == source.StackName(stack) && b.Verdict == backups.Verified {
				change.Backup = b.Run
			}
		}
		changes = append(changes, change)
	}

	return changes
}

// stackResults returns what the run's verdict says about the stacks that it changed.
func (r *Run) stackResults() []model.StackResult {
	if r.Verdict == nil || r.Verdict.Data.Images == nil {
		return nil
	}
	return r.Verdict.Data.Images.Stacks
}

// UpdatedStacks returns the stacks to which a run of `stacks update` gave new images, on the hosts that then passed their checks.
func (r *Run) UpdatedStacks() (updated []model.StackResult) {
	for _, s := range r.stackResults() {
		if s.HasPassed && stacks.IsUpdate(r.Request) {
			updated = append(updated, s)
		}
	}
	return updated
}

// brokenStacks returns the stacks with which a host failed that was healthy before its turn.
func (r *Run) brokenStacks() (broken []model.StackResult) {
	for _, s := range r.stackResults() {
		if s.IsBlamed && r.State == Failed && !r.wasUnhealthy(s.Host) {
			broken = append(broken, s)
		}
	}
	return broken
}

// RecordImages stores what was read of the stacks of a cluster's hosts.
func RecordImages(tx store.Tx, cluster string, readings []model.HostImages) error {
	for _, reading := range readings {
		if err := machinestore.SeeImages(tx, machine.Name{Cluster: cluster, Node: reading.Host}, reading.ImageReading); err != nil {
			return err
		}
	}
	return nil
}

// recordImageHolds holds back the images that an update is blamed for, and those that an undo took off. It releases the images with
// which a host has passed, unless another host failed with them.
func recordImageHolds(tx store.Tx, r *Run) error {
	hold := func(s model.StackResult) error {
		change, _ := r.Plan.Images.ChangeOf(s.Host, s.Stack)
		for _, image := range change.Images {
			held := machine.ImageHold{Tag: image.Tag, Digest: image.To, Run: r.ID, Cluster: r.Request.Cluster, Host: s.Host,
				Since: time.Now().UTC().Round(0), HasBroken: true}
			if stacks.IsUndo(r.Request) {
				held.Digest = image.From
				held.Run = r.Request.Arg(0)
				held.HasBroken = false
			}

			if err := machinestore.HoldImage(tx, held); err != nil {
				return err
			}
		}
		return nil
	}

	toHold := r.brokenStacks()
	if stacks.IsUndo(r.Request) {
		toHold = r.stackResults()
	} else if err := r.releaseImages(tx); err != nil {
		return err
	}

	for _, s := range toHold {
		if err := hold(s); err != nil {
			return err
		}
	}
	return nil
}

// releaseImages ends the holds of the images that a person has asked for again, if the update has succeeded with them.
func (r *Run) releaseImages(tx store.Tx) error {
	holds, err := machinestore.ImageHolds(tx)
	if err != nil || r.State != Succeeded {
		return err
	}

	for _, s := range r.stackResults() {
		change, _ := r.Plan.Images.ChangeOf(s.Host, s.Stack)
		for _, image := range change.Images {
			if held, isHeld := holds[image.To]; !isHeld || held.Since.After(r.Asked) {
				continue
			}
			if err := machinestore.ReleaseImage(tx, image.To); err != nil {
				return err
			}
		}
	}

	return nil
}

// recordKeptImages records the hosts on which a run has tagged images, so that these tags are removed when they expire.
func recordKeptImages(tx store.Tx, r *Run) error {
	kept := machine.KeptSet{Name: "images " + r.ID, Run: r.ID, At: time.Now().UTC().Round(0), IsOfImages: true}
	for _, s := range r.Steps {
		if !stacks.IsPull(s.Step) || !s.Sent {
			continue
		}
		if err := machinestore.Update(tx, r.machineName(s.Step.Node), func(state *machine.State) { state.Keep(kept) }); err != nil {
			return err
		}
	}
	return nil
}

// adviseImageRepair gives each host that a run left out of service with other images the command that repairs it. An update that ended
// before its checks has no stack to blame, so its hosts get the undo of all their stacks.
func adviseImageRepair(tx store.Tx, r *Run) error {
	commands := map[string]string{}
	if stacks.IsUpdate(r.Request) {
		for _, change := range r.SwitchedStacks() {
			commands[change.Host] = string(r.Cluster.Command(stacks.Undo.Name, r.ID, "--"+model.FlagNode, change.Host))
		}
	}
	for _, s := range slices.Backward(r.stackResults()) {
		if s.Repair != "" {
			commands[s.Host] = s.Repair
			r.Repair.Host = s.Host
		}
	}

	for host, command := range commands {
		if err := machinestore.Update(tx, r.machineName(host), func(state *machine.State) {
			state.Left.Items = slices.Clone(state.Left.Items)
			for i, item := range state.Left.Items {
				if isOfImages(item) {
					state.Left.Items[i].Repair = command
				}
			}
		}); err != nil {
			return err
		}
	}

	return nil
}

// CloseImageRepair records that a host which awaited a repair is back at its baseline. A drained host stays drained. The runs that
// left the host broken no longer offer their repair, which may be a restore that would now cost data.
func CloseImageRepair(tx store.Tx, c model.Cluster, host string) error {
	now := time.Now().UTC().Round(0)
	var failedRuns []string
	var next model.Advice

	if err := machinestore.Update(tx, machine.Name{Cluster: c.Name, Node: host}, func(state *machine.State) {
		if regained := state.Left.Baseline; regained != nil {
			state.Services = state.Services.AfterTurn(regained.Required(c.Roll.Ignore), now)
		}

		for _, item := range state.Left.Items {
			if item.AwaitsRepair() {
				failedRuns = append(failedRuns, item.Run)
			}
		}

		state.Left.CloseIf(machine.Item.AwaitsRepair)
		for i := range state.Left.Items {
			state.Left.Items[i].Repair = ""
		}

		if state.Left.Has(machine.Drained) {
			next = model.OfferTo("put "+host+" back in service", c.Command("undrain", host))
		}
	}); err != nil {
		return err
	}

	for _, id := range failedRuns {
		if err := withdrawRepair(tx, id, host, next); err != nil {
			return err
		}
	}
	return nil
}

// withdrawRepair gives a failed run other advice, if its advice is the repair of a host that works again.
func withdrawRepair(tx store.Tx, id, host string, next model.Advice) error {
	r, exists, err := Get(tx, id)
	if err != nil || !exists || r.Repair.Host != host {
		return err
	}

	r.Repair.Host, r.Next = "", next
	if err := storeRepair(tx, r); err != nil {
		return err
	}
	return noteBack(tx, id, time.Now())
}

// isOfImages reports whether an update or an undo of images has left a machine drained or unfinished.
func isOfImages(item machine.Item) bool {
	isOutOfService := item.Kind == machine.Drained || isUnfinishedTurn(item)
	return isOutOfService && item.Procedure == "" && strings.HasPrefix(item.Command, "stacks ")
}

// continueImageUndo requests the undo of an update that broke a host, if its plan allows that. When that undo ends, it records the
// outcome in the update, whose message then reports both.
func continueImageUndo(tx store.Tx, ended *Run) error {
	if stacks.IsUndo(ended.Request) && ended.By == System {
		return concludeImageUndo(tx, ended)
	}

	request, hasBrokenHost := stacks.UndoRequest(ended.Request.Cluster, ended.ID, ended.brokenStacks())
	if !stacks.IsUpdate(ended.Request) || !hasBrokenHost || !stacks.UndoesFailures(*ended.Plan) || ended.Cancel != nil {
		return nil
	}

	if err := requestStep(tx, ended, ended, request); err != nil {
		return err
	}
	return storeRepair(tx, *ended)
}

// concludeImageUndo writes the outcome of an automatic undo into its update.
func concludeImageUndo(tx store.Tx, undo *Run) error {
	update, exists, err := Get(tx, undo.After)
	if err != nil || !exists {
		return err
	}

	var images, names, hosts []string
	for _, s := range update.brokenStacks() {
		images = append(images, s.Images...)
		names = append(names, s.Stack)
		hosts = append(hosts, s.Host)
	}
	where := prose.NameOrCount(prose.Unique(hosts), "host")
	cause := "The update of " + prose.UpToThree(prose.Unique(images)) + " broke " + where

	works := undo.State == Succeeded
	update.Repair = failedhost.Progress{Host: update.Repair.Host, Steps: update.Repair.Steps, Over: true, Works: works}

	var text string
	switch {
	case works:
		verb := " works"
		if len(prose.Unique(hosts)) > 1 {
			verb = " work"
		}

		text = cause + ", and was undone. " + where + verb + " again, and the new image is held back everywhere."
		if undo.Verdict != nil { // An undo that found nothing to do may have none.
			for _, warning := range undo.Verdict.Warnings {
				text += " " + prose.Sentence(warning)
			}
		}
		update.Repair.Host = ""
		update.Next = update.adviceAfterImageUndo()
	case undo.Repair.Host != "":
		text = cause + ", and the old image doesn't work either. " + prose.UpToThree(prose.Unique(names)) + " stayed down."
		update.Next = undo.Next
	default:
		text = cause + ", and couldn't be undone. " + prose.Sentence(undo.Why())
		update.Next = undo.Next.Or(model.OfferTo("see what the undo did", model.Typed("run "+undo.ID)))
	}

	if keeping := update.hostsKeepingBrokenImages(); len(keeping) > 0 {
		text += " The new image still runs on " + prose.NameOrCount(keeping, "host") + ", which passed the checks."
	}

	update.Rechecked = &Later{At: undo.Ended, Text: text}
	return storeRepair(tx, update)
}

// brokenDigests returns the images of the stacks with which a host failed.
func (r *Run) brokenDigests() map[string]bool {
	isBroken := map[string]bool{}
	for _, s := range r.brokenStacks() {
		change, _ := r.Plan.Images.ChangeOf(s.Host, s.Stack)
		for _, image := range change.Images {
			isBroken[image.To] = true
		}
	}
	return isBroken
}

// hostsKeepingBrokenImages returns the hosts that passed their turns with an image that broke another host. No undo touches them.
func (r *Run) hostsKeepingBrokenImages() (hosts []string) {
	isBroken := r.brokenDigests()
	for _, s := range r.UpdatedStacks() {
		change, _ := r.Plan.Images.ChangeOf(s.Host, s.Stack)
		if slices.ContainsFunc(change.Images, func(image model.ImageChange) bool { return isBroken[image.To] }) {
			hosts = append(hosts, s.Host)
		}
	}
	return prose.Unique(hosts)
}

// adviceAfterImageUndo offers the rest of an update whose broken hosts work again, if it has stacks that it didn't reach.
func (r *Run) adviceAfterImageUndo() model.Advice {
	isBroken := r.brokenDigests()

	hasWorkLeft := false
	for _, change := range r.Plan.Images.Changes {
		wasReached := slices.ContainsFunc(r.stackResults(), func(s model.StackResult) bool {
			return s.Host == change.Host && s.Stack == change.Stack
		})
		hasGoodImage := slices.ContainsFunc(change.Images, func(image model.ImageChange) bool { return !isBroken[image.To] })
		hasWorkLeft = hasWorkLeft || (!wasReached && hasGoodImage)
	}

	if run := r.runToRetry(hasWorkLeft); run != "" {
		return model.OfferTo("install the other images now", model.Typed("retry "+run))
	}
	return model.Advice{}
}
