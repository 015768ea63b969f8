package housekeeping

import (
	"errors"
	"sync"

	"alsbot/executor"
	"alsbot/internal/runs"
)

// logOnce remembers the last problem that was logged about each subject. A node that is gone for good is tried every 10 minutes,
// but logged only once. The memory is lost at a restart.
type logOnce struct {
	mu       sync.Mutex
	problems map[string]string
}

// changed records the trouble with a subject, which is "" if there is none, and reports whether that differs from before.
func (l *logOnce) changed(subject, trouble string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.problems[subject] == trouble {
		return false
	}

	if trouble == "" {
		delete(l.problems, subject)
	} else {
		l.problems[subject] = trouble
	}

	return true
}

// logNode logs why alsbot can't clean up after a step or, with a nil error, that cleaning works again. Each change is logged once for each
// node. If the node answers and refuses, that is logged once for each step.
func (hk *Housekeeper) logNode(r *runs.Run, s runs.StepRecord, err error) {
	node := r.Cluster.Name + "/" + s.Step.Node
	log := hk.log.With("run", r.ID, "node", s.Step.Node)
	var execErr *executor.Error
	switch {
	case err == nil:
		stepRecovered := hk.logged.changed(s.ID, "")
		nodeRecovered := hk.logged.changed(node, "")
		if stepRecovered || nodeRecovered {
			log.Info("cleaning up after runs on a node works again")
		}
	case errors.As(err, &execErr) && execErr.Kind == executor.Node:
		if hk.logged.changed(s.ID, string(execErr.Kind)) {
			log.Warn("cleaning up after a run on a node", "error", err)
		}
	default:
		trouble := err.Error()
		if execErr != nil {
			trouble = string(execErr.Kind) // The rest of the error's text may differ with each attempt.
		}
		if hk.logged.changed(node, trouble) {
			log.Warn("cleaning up after runs on a node", "error", err)
		}
	}
}
