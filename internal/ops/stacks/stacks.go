// Package stacks updates the images of Docker Compose stacks on plain hosts: `stacks status`, `stacks update` and `stacks undo`.
//
// Docker and Compose do the work. alsbot edits no Compose file, and follows only the tag that a service already has.
// A plan reads its hosts in rounds, each of which asks only about what the round before has left open (survey.go):
//
//	the containers and images → the registries → how each stack was started → whether its files still describe it → its backup
//
// An update and an undo are rolls whose turns have the same steps (turn.go), except that an undo takes no backup. Each stack of a turn
// stands alone: if its pull or its backup fails, it is left as it is, and the others go on.
package stacks

import (
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/model"
)

const family = "Compose stacks"

const (
	statusName = "stacks status"
	updateName = "stacks update"
	undoName   = "stacks undo"
)

var stackParam = model.Param{Name: "STACK", Kind: model.KindName, Optional: true, Many: true, Help: "only these stacks"}

// Status is `stacks status`.
var Status = model.Operation{
	Name: statusName, Alias: "stacks", Also: "images docker compose", Family: family, Effect: model.FixedEffect(model.Read),
	Kinds: model.OnHosts, Overridable: true, Images: true, PostsOnlyChanges: true,
	Summary: "show which services of Compose stacks have a new image under their tag",
	Listing: model.HelpListing{Topic: model.TopicPatch, Rank: 67, Text: "which images wait"},
	Detail: "alsbot asks the registry once for each tag, with the host's own login. It pulls nothing, and moves no tag.\n" +
		"If a registry refuses or doesn't answer, the state of its images is unknown.",
	Example: "stacks status @web",
	Params:  []model.Param{stackParam},
	Flags:   model.HostsFlags(),

	Checks: statusChecks, FurtherChecks: furtherChecks, Plan: planStatus, Judge: judgeStatus,
}

const dataCaution = "An undo brings the old images back, and leaves the data as it is."

// Update is `stacks update`.
var Update = model.Operation{
	Name: updateName, Also: "watchtower pull", Family: family, Effect: model.FixedEffect(model.Restart),
	Kinds: model.OnHosts, Overridable: true, Images: true, Archives: true,
	Summary: "back Compose stacks up and give them their new images, host by host",
	Listing: model.HelpListing{Topic: model.TopicPatch, Rank: 68, Text: "install new images"},
	Detail: "The approval is for the digests that the request names, even if a tag moves on. " +
		"Each turn pulls the images, backs their stacks up, recreates the services, and compares the host with its baseline.\n" +
		"alsbot leaves a stack alone if its files no longer describe its containers, or if its backup isn't complete. " +
		"It also leaves out images that are built, pinned or in stacks.exclude, " +
		"and those with other volumes or another major version of a database.\n" +
		"An image that broke a host is held back everywhere, until a newer one appears or a person names the stack. " +
		"With `os.on_failure: undo`, alsbot brings the old images back by itself.\n" + dataCaution,
	Cautions: []string{dataCaution},
	Proof:    "each service runs the approved digest, and each host is healthy and has its services, containers, ports and mounts back.",
	Example:  "stacks update shop @web",
	Asks:     "Update {what} on {target}",
	Params:   []model.Param{stackParam},
	Flags:    slices.Concat(model.HostsFlags(), model.TestedFlags),

	Checks: updateChecks, FurtherChecks: furtherChecks, Plan: planUpdate, Judge: judgeUpdate,

	ComputeFigures: admit, AlignPlan: withinApproval, LeavesPartialChange: model.NoStep, Shows: model.FixedShows(statusName, "status"),
}

// Undo is `stacks undo`.
var Undo = model.Operation{
	Name: undoName, Family: family, Effect: model.FixedEffect(model.Restart),
	Kinds: model.OnHosts, Overridable: true, Images: true,
	Summary: "bring back the images that a run of stacks update has replaced",
	Listing: model.HelpListing{Topic: model.TopicPatch, Rank: 69, Text: "take new images back"},
	Detail: "Hosts keep the old images for os.undo_within. After that, alsbot pulls them again, if the registry still has them.\n" +
		"A host that has failed goes first, and an undo of such hosts alone needs no window. The undone images are held back.\n" +
		dataCaution + " If the old image doesn't work with that data, the answer offers the backup that the update has taken.",
	Cautions: []string{dataCaution},
	Proof:    "each service runs its old digest, and each host is healthy and has its services, containers, ports and mounts back.",
	Example:  "stacks undo k3v9t2 @web",
	Asks:     "Undo {what} on {target}",
	Params: []model.Param{
		{Name: "RUN", Kind: model.KindRun, Names: model.NamesImageUpdate, Help: "the run of stacks update to take back"},
		stackParam,
	},
	Flags: model.HostsFlags(),

	Checks: undoChecks, Plan: planUndo, Judge: judgeUndo,

	ComputeFigures: admit, AlignPlan: withinApproval, LeavesPartialChange: model.NoStep, Shows: model.FixedShows(statusName, "status"),
}

// IsStatus reports whether a request is alsbot's own `stacks status`, and no procedure of that name.
func IsStatus(r model.Request) bool { return r.Operation == statusName && r.Definition == "" }

// IsUpdate reports whether a request is alsbot's own `stacks update`.
func IsUpdate(r model.Request) bool { return r.Operation == updateName && r.Definition == "" }

// IsUndo reports whether a request is alsbot's own `stacks undo`.
func IsUndo(r model.Request) bool { return r.Operation == undoName && r.Definition == "" }

// ChangesImages reports whether a request is an update or an undo.
func ChangesImages(r model.Request) bool { return IsUpdate(r) || IsUndo(r) }

// Registry returns the host of the registry from which a service's image comes.
func Registry(svc machine.ServiceImage) string { return registryOf(svc.Tag) }

// reason says why a stack or an image is left alone.
type reason struct {
	why string // why is a clause.
	fix model.Advice
}
