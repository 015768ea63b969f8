// Package alspatch has the operations that list, install and revert patches, and those that maintain kato's record of them.
//
// A run's first plan is an upper bound. A later plan may drop patches (tested.go), and the approval still holds.
package alspatch

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/probe"
)

const familyPatch = "patch"

const (
	opInstallName   = "patch install"
	opReinstallName = "patch reinstall"
	opRevertName    = "patch revert"
	opUpdateName    = "patch update"
	opResetName     = "patch reset"
)

const patchNameHelp = "the name of a patch, as `patch status` lists it"

var stepPatch = model.StepID{Key: "patch", Label: "run kato patch"}

var (
	noRestartFlag    = model.Flag{Name: probe.FlagNoRestart, Help: "don't restart the roles; they run the old code until you restart them"}
	onlyThisNodeFlag = model.Flag{Name: probe.FlagOnlyThis, Label: "Run kato only on the chosen node, or else the core",
		Help: "run kato on one node only: the core, or the node in --node"}
	nodeFlag = model.Flag{Name: model.FlagNode, Kind: model.KindIP,
		Help: "only this node; kato reaches it from the core (ALS 1.1 and later)"}

	patchFlags = []model.Flag{noRestartFlag, onlyThisNodeFlag, nodeFlag}
)

// showsPatches names the commands that show the state after a patch run. They include `status`, because kato may have left roles
// down.
var showsPatches = model.FixedShows("patch status", "status")

// patchEffect is the Effect of an operation that restarts roles, unless --no-restart is given.
func patchEffect(r model.Request) model.Effect {
	if r.Has(probe.FlagNoRestart) {
		return model.Change
	}
	return model.Restart
}

// Install is `patch install`. A new list of patches and the restarted roles prove success.
var Install = model.Operation{
	Name:         "patch install",
	HostsCommand: "os patch",
	Also:         "install update", Family: familyPatch, Effect: patchEffect, Changes: model.ChangesPatches, Survey: true,
	Summary: "install one patch or all missing patches, and restart the affected roles",
	Listing: model.HelpListing{Topic: model.TopicPatch, Rank: 20, Text: "install, and restart roles"},
	Detail: "With --no-restart, the roles keep running the old code until you restart them.\n" +
		"With --first, alsbot waits up to 5 minutes for the applications to come back. " +
		"They are back when the DEAs together run as many containers as before.",
	Proof: "a new `patch status` no longer lists the patches as missing, and " + probe.NewProcessesWords + ".\n" +
		"If alsbot can't see the processes, it is enough that the roles are running and kato reports no error.\n" +
		"If you patch one node and kato's list only covers the whole cluster, it is enough that " + probe.NewEntryWords + ".",
	Example: "patch install dea-memory-usage-reporting @prod",
	Asks:    "Install {patches} on {target}",
	Params: []model.Param{{Name: "NAME", Kind: model.KindName, Names: model.NamesPatch, Optional: true,
		Help: patchNameHelp + "; default: all missing patches"}},
	Flags:        slices.Concat(patchFlags, []model.Flag{firstFlag, likeFlag}, model.TestedFlags),
	Checks:       patchChecks,
	Shows:        showsPatches,
	Plan:         planPatch,
	Holds:        checkBetweenCalls,
	AlignPlan:    alignNarrowed,
	Judge:        judge.ByDesiredState(patchWording),
	NotRestarted: notRestartedBy,
}

// Reinstall is `patch reinstall`. The list of patches is the same before and after, so a new entry in kato's history and the running
// roles prove success.
var Reinstall = model.Operation{
	Name: opReinstallName, Family: familyPatch, Effect: patchEffect, Changes: model.ChangesPatches, Survey: true,
	Summary:      "install a patch again, and restart the roles that it affects",
	Listing:      model.HelpListing{Topic: model.TopicPatch, Rank: 40, Text: "install a patch again"},
	Detail:       "`patch status --all` lists the installed patches. A reinstall doesn't change that list.",
	Proof:        probe.NewEntryWords + ", the patch is still listed as installed, and " + probe.NewProcessesWords + ".",
	Example:      "patch reinstall dea-memory-usage-reporting @prod",
	Asks:         "Install {patches} on {target} again",
	Params:       []model.Param{{Name: "NAME", Kind: model.KindName, Help: "the name of an installed patch"}},
	Flags:        patchFlags,
	Checks:       patchChecks,
	Shows:        showsPatches,
	Plan:         planPatch,
	Judge:        judge.ByDesiredState(patchWording),
	NotRestarted: notRestartedBy,
}

const revertCaution = "Without NAME, this removes every installed patch. `patch status --all` lists them. ALS 1.0 can't revert patches."

// Revert is `patch revert`. A new list of patches and the restarted roles prove success.
var Revert = model.Operation{
	Name: opRevertName, Also: "undo rollback uninstall", Family: familyPatch, Effect: patchEffect, Changes: model.ChangesPatches,
	Survey: true,
	// With --no-restart, the revert takes effect at the next restart, whoever requests that.
	GuardedWith: probe.FlagNoRestart,
	Summary:     "remove installed patches, and restart the roles that they affect",
	Listing:     model.HelpListing{Topic: model.TopicPatch, Rank: 30, Text: "remove patches"},
	Detail: revertCaution + "\n" +
		"With --no-restart, a revert always needs approval, unlike `patch install --no-restart`. " +
		"The reason is that the next restart, by anyone, loads the code without the patches.",
	Cautions: []string{revertCaution},
	Proof:    "a new `patch status` lists the patches as missing again, and " + probe.NewProcessesWords + ".",
	Example:  "patch revert dea-memory-usage-reporting @prod",
	Asks:     "Uninstall {patches} from {target}",
	Params: []model.Param{{Name: "NAME", Kind: model.KindName, Optional: true,
		Help: "the name of an installed patch; default: all installed patches"}},
	Flags:        []model.Flag{noRestartFlag, nodeFlag},
	Checks:       patchChecks,
	Shows:        showsPatches,
	Plan:         planPatch,
	Judge:        judge.ByDesiredState(patchWording),
	NotRestarted: notRestartedBy,
}

// Update is `patch update`. A changed list of patches or a new entry in kato's history proves success.
var Update = model.Operation{
	Name: opUpdateName, Family: familyPatch, Effect: model.FixedEffect(model.Change), Changes: model.ChangesPatches, Survey: true,
	Summary:      "fetch the current list of patches from the patch server",
	Listing:      model.HelpListing{Topic: model.TopicPatch, Rank: 50, Text: "fetch the list of patches"},
	Proof:        "the list of patches has changed, or if " + probe.NewEntryWords + ".",
	Example:      "patch update @prod",
	Flags:        []model.Flag{onlyThisNodeFlag, nodeFlag},
	Checks:       patchChecks,
	Shows:        showsPatches,
	Plan:         planUpdate,
	Judge:        judge.ByDesiredState(updateWording),
	NotRestarted: notRestartedBy,
}

const resetCaution = "This deletes only kato's record, not the patches on the nodes. kato then offers every patch again. " +
	"Use it only when the record is wrong."

// Reset is `patch reset`. It succeeds if a new list offers every recorded patch again.
var Reset = model.Operation{
	Name: opResetName, Family: familyPatch, Effect: model.FixedEffect(model.Destroy), Changes: model.ChangesPatches, Survey: true,
	Summary:      "make kato forget which patches are installed",
	Listing:      model.HelpListing{Topic: model.TopicPatch, Rank: 60, Text: "reset kato's patch record"},
	Loses:        "The patches stay and apps keep running, but nobody can tell any more which are installed",
	Detail:       resetCaution,
	Cautions:     []string{resetCaution},
	Proof:        "a new `patch status` offers every recorded patch again.",
	Example:      "patch reset @prod",
	Asks:         "Erase the patch record of {target}",
	Flags:        []model.Flag{nodeFlag},
	Checks:       patchChecks,
	Shows:        showsPatches,
	Plan:         planReset,
	Judge:        judge.ByDesiredState(resetWording),
	NotRestarted: notRestartedBy,
}

// undoInstall returns the words of the command that reverts the patch of a plan, or nil. kato reverts either all patches or one, so an
// installation of several has no such command. ALS 1.0 reverts nothing.
func undoInstall(c model.Cluster, p model.Plan) []string {
	i := slices.IndexFunc(p.Facts, func(f model.Fact) bool { return f.Key == "patches" })
	if i < 0 || c.Generation == model.ALS10 {
		return nil
	}

	names := p.Facts[i].Items()
	if len(names) != 1 {
		return nil
	}
	return []string{opRevertName, names[0]}
}
