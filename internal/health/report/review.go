package report

import (
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/store"
)

// NextWithReview returns what to do after a run. A break-glass run starts without approval, and has to be reviewed afterwards.
// Until that is done, the advice for such a finished run ends with how to review it.
// The run doesn't store this advice, because a review or a new config outdates it.
func NextWithReview(tx store.Tx, cfg *config.Config, r runs.Run) (model.Advice, error) {
	_, isUnreviewed, err := Unreviewed.Get(tx, r.Request.Cluster+"/"+r.ID)
	if err != nil {
		return r.Next, err
	}
	if !isUnreviewed || !r.State.Final() {
		return r.Next, nil
	}

	next := r.Next
	if r.Verdict != nil {
		next = next.Or(r.Verdict.Next)
	}

	command := model.Typed("acknowledge " + r.ID)
	if cfg.HasSlack() { // An approver's review releases nothing.
		review := model.Advise("It started without approval, so another approver has to read it and type %s.", command)
		return next.Ended().And(review), nil
	}

	review := model.Advise("It started without approval, so the daily report lists it until you type %s.", command)
	// Without Slack, the requester may review the run. The last sentence names anything else that `acknowledge` would release.
	releases, err := runview.WhatAcknowledgingReleases(tx, r)
	return next.Ended().And(review).And(releases), err
}
