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
	mu   sync.Mutex
	said map[string]string
}

// changed records what is wrong with a subject, "" for nothing, and reports
// whether that differs from before.
func (m *logOnce) changed(of, wrong string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.said[of] == wrong {
		return false
	}

	if wrong == "" {
		delete(m.said, of)
	} else {
		m.said[of] = wrong
	}

	return true
}

// logNode logs why alsbot can't clean up after a step, or with a nil error that it can again. Each change is logged once for each
// node. If the node answers and refuses, it is logged once for each step.
func (hk *Housekeeper) logNode(r *runs.Run, s runs.StepRecord, err error) {
	node := r.Cluster.Name + "/" + s.Step.Node
	log := hk.log.With("run", r.ID, "node", s.Step.Node)
	var of *executor.Error
	switch {
	case err == nil:
		refused := hk.logged.changed(s.ID, "")
		if hk.logged.changed(node, "") || refused {
			log.Info("cleaning up after runs on a node works again")
		}
	case errors.As(err, &of) && of.Kind == executor.Node:
		if hk.logged.changed(s.ID, string(of.Kind)) {
			log.Warn("cleaning up after a run on a node", "error", err)
		}
	default:
		wrong := err.Error()
		if of != nil {
			wrong = string(of.Kind) // The rest of the error's text may differ with each attempt.
		}
		if hk.logged.changed(node, wrong) {
			log.Warn("cleaning up after runs on a node", "error", err)
		}
	}
}
