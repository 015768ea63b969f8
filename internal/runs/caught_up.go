package runs

import (
	"maps"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/store"
)

// This file finds the run that has made up for one that failed or never started.

// maxSearched is how many of a cluster's runs are searched.
const maxSearched = 500

// CaughtUpBy returns the newest run that has done the work of a request, and has succeeded after a time.
func CaughtUpBy(tx store.Tx, req model.Request, since time.Time) (id string, found bool, err error) {
	searched := 0
	err = LatestHeads(tx, req.Cluster, func(r Run) bool {
		if r.HasDoneItsWork() && r.Ended.After(since) && includes(r.Request, req) {
			id = r.ID
		}
		searched++
		return id == "" && searched < maxSearched && !r.Asked.Before(since)
	})
	return id, id != "", err
}

// includes reports whether one request does all that another does. It may lack the flags that only narrow the work.
func includes(wide, req model.Request) bool {
	flags, wanted := wide.Plain().Flags, req.Plain().Flags
	for _, name := range []string{model.FlagNode, model.FlagSkip, model.FlagTestedOn, model.FlagTestedFor} {
		if !wide.Has(name) {
			delete(wanted, name)
		}
	}
	if !wide.Has(model.FlagTestedOn) {
		delete(wanted, model.FlagWithUntestable)
	}
	return wide.Operation == req.Operation && !wide.Dry && slices.Equal(wide.Args, req.Args) && maps.EqualFunc(flags, wanted, slices.Equal)
}
