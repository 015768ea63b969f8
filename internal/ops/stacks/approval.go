package stacks

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file says what approvers see of an update or an undo, and what their approval covers.

// factImages is the key of the fact that lists the services with their digests.
const factImages = "images"

// maxBriefLines is how many images a request lists, so that it fits on a phone. The plan has all of them.
const maxBriefLines = 6

// describe completes a plan that has steps. risk says what the run does to the services.
func describe(p *model.Plan, c model.Cluster, rs model.Results, risk string) {
	var stacks, lines, bound []string
	for _, change := range p.Images.Changes {
		stacks = append(stacks, change.Stack)
		for _, image := range change.Images {
			services := change.Stack + "/" + strings.Join(image.Services, "+")
			lines = append(lines, services+": "+image.Tag+" → "+Short(image.To))
			bound = append(bound, services+" "+image.Tag+"@"+image.To)
		}
	}

	lines = prose.Unique(lines)
	if more := len(lines) - maxBriefLines; more > 0 {
		lines = append(lines[:maxBriefLines], fmt.Sprintf("and %d more", more))
	}

	p.Notes = p.DurationNote(c)
	p.Facts = slices.Insert(p.Facts, 0, model.Fact{Key: factImages, Name: "images", Value: strings.Join(prose.Unique(bound), ", ")})
	p.Brief = model.Brief{
		What:   "the images of " + prose.NameOrCount(prose.Unique(stacks), "stack"),
		Risk:   strings.Join(strings.Fields(risk+" "+roll.Pace(*p)+" "+roll.ReadPrecheck(c, rs).CheckLine(c, *p)), " "),
		Extent: strings.Join(append([]string{roll.Extent(*p)}, lines...), "\n"),
	}

	if len(stacks) == 0 {
		p.Brief.What, p.Brief.Risk = "no image", "This run only checks the hosts that an earlier run has left, and puts them back in service."
	}
}

// withinApproval lets a later plan of a run do less than the plan that people saw, and take its backups as they are needed then.
// It returns shown with the steps of later, if later brings no other digest to any service, and has the same steps around its work.
func withinApproval(shown, later model.Plan) model.Plan {
	if shown.Images == nil || later.Images == nil {
		return shown
	}

	for _, change := range later.Images.Changes {
		approved, _ := shown.Images.ChangeOf(change.Host, change.Stack)
		for _, image := range change.Images {
			if !slices.ContainsFunc(approved.Images, func(other model.ImageChange) bool { return isWithin(image, other) }) {
				return shown
			}
		}
	}

	hasTurn := map[string]bool{"": true} // A hook belongs to no turn.
	for _, step := range later.Steps {
		hasTurn[step.Turn.Node] = true
	}
	aroundWork := func(p model.Plan) (around model.Plan) {
		for _, step := range p.Steps {
			if hasTurn[step.Turn.Node] && step.Turn.Phase != turn.Work && step.Turn.Phase != turn.Pause {
				around.Steps = append(around.Steps, step)
			}
		}
		return around
	}
	if !model.SameCommands(aroundWork(shown), aroundWork(later)) {
		return shown
	}

	shown.Steps = later.Steps
	shown.Facts = slices.Clone(shown.Facts)
	for i, f := range shown.Facts {
		if f.Key == factImages || f.Key == roll.FactOrder {
			shown.Facts[i] = later.FactByKey(f.Key)
		}
	}

	return shown
}

// isWithin reports whether a change of a tag is the approved one, for all or some of its services.
func isWithin(change, approved model.ImageChange) bool {
	isUnapproved := func(name string) bool { return !slices.Contains(approved.Services, name) }
	return change.Tag == approved.Tag && change.To == approved.To && !slices.ContainsFunc(change.Services, isUnapproved)
}
