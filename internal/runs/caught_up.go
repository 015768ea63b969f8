package runs

import (
	"maps"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/store"
)

// This file finds the run that caught up on the work of a run that failed or never started.

// maxSearched is how many of a cluster's runs are searched.
const maxSearched = 500

// CaughtUpBy finds a later run that did the work of a request which failed or never started. It returns the ID of the newest run
// that did all that work, and succeeded after since.
func CaughtUpBy(tx store.Tx, req model.Request, since time.Time) (id string, found bool, err error) {
	searched := 0
	err = LatestHeads(tx, req.Cluster, func(r Run) bool {
		if r.HasDoneItsWork() && r.Ended.After(since) && includes(r.Request, req) {
			id = r.ID
			return false
		}
		searched++
		return searched < maxSearched && !r.Asked.Before(since)
	})
	return id, id != "", err
}

// includes reports whether the request wide does everything that req does. Both must be the same command, except that wide may
// lack flags of req that only narrow the work, such as --node.
func includes(wide, req model.Request) bool {
	wideFlags, wantedFlags := wide.Plain().Flags, req.Plain().Flags
	for _, name := range []string{model.FlagNode, model.FlagSkip, model.FlagTestedOn, model.FlagTestedFor} {
		if !wide.Has(name) {
			delete(wantedFlags, name)
		}
	}
	// --with-untestable only modifies --tested-on, so it makes no difference without that flag.
	if !wide.Has(model.FlagTestedOn) {
		delete(wantedFlags, model.FlagWithUntestable)
	}

	isSameCommand := wide.Operation == req.Operation && slices.Equal(wide.Args, req.Args)
	return isSameCommand && !wide.Dry && maps.EqualFunc(wideFlags, wantedFlags, slices.Equal)
}
