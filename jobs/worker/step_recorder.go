package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"alsbot/executor"
	"alsbot/internal/gate"
	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
	"alsbot/jobs/reach"
)

const (
	commitEvery   = time.Second            // how often a growing output's size is committed
	signalEvery   = 500 * time.Millisecond // how often growth is signalled
	promptSilence = 20 * time.Second       // the silence after which a prompt counts as unanswered
	promptTail    = 4 << 10                // how many bytes at the end of the output are searched for a prompt
)

// stepRecorder records one step as it runs. The step's output goes to a blob in the store, and the size that is safe there is committed
// afterwards. After a crash, output beyond the committed size is fetched again and overwrites itself.
type stepRecorder struct {
	cluster string // the name of the run's cluster
	w       *Worker
	ctx     context.Context
	run     string
	rec     *runs.StepRecord
	target  executor.Target

	attempted            time.Time // when this attempt began
	committed, signalled time.Time
	hasStaleRemark       bool // an earlier attempt left a remark on the run
	onlyReads            bool // the run is a read, whose steps are stored only with its verdict

	mu             sync.Mutex // guards what the step's guard reads
	maybeSent      bool       // a start may have reached the node without alsbot knowing
	tail           reach.Tail // the end of the output
	lastOutputAt   time.Time  // the time of the last output
	cut            error      // why alsbot ended the step, or nil
	wasUnreachable bool       // the node was unreachable at some time during the step
	silentSince    time.Time  // since when the node is unreachable; zero while it answers
	claimed        bool       // the node has begun the command
}

// limit returns how long the step may run in all.
func (sr *stepRecorder) limit() time.Duration {
	if sr.rec.Step.Limit > 0 {
		return sr.rec.Step.Limit
	}
	return stepLimit
}

// maxOutputSize limits the stored output of a change. A node may print without end, and all clusters share the disk of the alsbot host.
const maxOutputSize = 2 << 30

// maxSize is how many bytes of the step's output are kept.
func (sr *stepRecorder) maxSize() int64 {
	limit := int64(maxOutputSize)
	if sr.rec.Step.Repeatable {
		limit = reach.MaxReadSize
	}
	return min(limit, sr.w.Store.MaxBlob())
}

// timeLeft returns how long the step may still run, by the clock. It is negative once the step has exceeded its limit.
func (sr *stepRecorder) timeLeft() time.Duration { return time.Until(sr.rec.Started.Add(sr.limit())) }

// timeUntilOverdue returns how long this attempt waits before the step counts as too slow. Whatever the clock says, the attempt waits
// for watchAtLeast, or for the step's limit if that is shorter.
func (sr *stepRecorder) timeUntilOverdue() time.Duration {
	return max(sr.timeLeft(), min(sr.limit(), watchAtLeast))
}

// startBy returns the latest time at which the step may begin, because nobody expects it later. A clean-up step has no such time.
// An undrain step is welcome late too, so its time counts from each attempt.
func (sr *stepRecorder) startBy() time.Time {
	switch {
	case sr.rec.Step.Always:
		return time.Time{}
	case sr.rec.Step.Turn.Phase == turn.Undrain:
		return sr.attempted.Add(gate.StartBy)
	}
	return sr.rec.Started.Add(gate.StartBy)
}

// setCut records why alsbot ends the step, or stops following it. That reason becomes the step's failure.
func (sr *stepRecorder) setCut(err error) {
	sr.mu.Lock()
	defer sr.mu.Unlock()
	sr.cut = err
}

// cutReason returns the reason that setCut recorded, or nil.
func (sr *stepRecorder) cutReason() error {
	sr.mu.Lock()
	defer sr.mu.Unlock()
	return sr.cut
}

// Started records that the node has begun the command. From now on, the command is never begun again.
func (sr *stepRecorder) Started() error {
	if sr.hasStaleRemark {
		sr.hasStaleRemark = false
		sr.showContact(nil)
	}

	sr.mu.Lock()
	sr.claimed = true
	sr.mu.Unlock()

	if sr.rec.Begun {
		return nil
	}

	sr.rec.Begun = true
	return sr.w.putStep(sr.ctx, sr.run, *sr.rec)
}

// Output stores the bytes at offset, as far as they fit into maxSize. At that size a repeatable step ends with an error. A command that
// changes something goes on, and fails at its end.
func (sr *stepRecorder) Output(offset int64, p []byte) error {
	spaceLeft := max(0, sr.maxSize()-offset)
	keep := p[:min(int64(len(p)), spaceLeft)]
	if len(keep) > 0 {
		if err := sr.w.Store.WriteBlob(sr.ctx, sr.rec.Blob, offset, keep); err != nil {
			return fmt.Errorf("keeping the output of run %s: %w", sr.run, err)
		}
	}

	if len(keep) < len(p) {
		err := reach.TooMuchOutput(sr.maxSize())
		if sr.cutReason() == nil {
			sr.setCut(err)
		}
		if sr.rec.Step.Repeatable {
			return err
		}
	}

	sr.rec.Size = offset + int64(len(p))
	now := time.Now()
	err := sr.remember(now, p)
	if now.Sub(sr.signalled) > signalEvery {
		sr.signalled = now
		sr.w.Signal(sr.run)
	}

	// A repeatable step starts again after a crash, so its offset isn't stored.
	if sr.rec.Step.Repeatable || now.Sub(sr.committed) < commitEvery {
		return err
	}

	sr.committed = now
	return sr.w.putStep(sr.ctx, sr.run, *sr.rec)
}

// remember keeps the end of the output, and the time when it was printed, so that a prompt can be detected.
func (sr *stepRecorder) remember(now time.Time, p []byte) error {
	sr.mu.Lock()
	defer sr.mu.Unlock()
	sr.tail.Keep = promptTail
	sr.lastOutputAt = now
	_, err := sr.tail.Write(p)
	return err
}

// loadEarlierOutput reads back what the step printed before this process started, because it may end in an unanswered prompt.
// Output that the store lacks, as after a restore without the outputs, will be fetched again.
func (sr *stepRecorder) loadEarlierOutput() error {
	storedSize, err := sr.w.Store.BlobSize(sr.ctx, sr.rec.Blob)
	if err != nil {
		return err
	}

	sr.rec.Size = min(sr.rec.Size, storedSize)
	if sr.rec.Size == 0 {
		return nil
	}

	tail, err := sr.w.Outputs.Tail(sr.ctx, *sr.rec, promptTail)
	if err != nil {
		return err
	}
	return sr.remember(time.Now(), tail)
}

// Write takes the output of a plain exec.
func (sr *stepRecorder) Write(p []byte) (int, error) {
	if err := sr.Output(sr.rec.Size, p); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Link implements executor.Sink. It records and shows that the node is unreachable (err), or reachable again (nil).
func (sr *stepRecorder) Link(err error) {
	if err != nil {
		// Only an unreachable node is sure not to have received the command.
		nodeErr, ok := errors.AsType[*executor.Error](err)
		neverConnected := ok && nodeErr.Kind == executor.Unreachable
		sr.mu.Lock()
		sr.maybeSent = sr.maybeSent || !neverConnected
		sr.mu.Unlock()
		sr.w.Log.Warn("node out of reach during a run", "run", sr.run, "node", sr.target.Name, "error", err)
	}

	sr.w.Contacts.Record(sr.ctx, sr.cluster, sr.target, err)
	sr.showContact(err)
}

// Orphan implements executor.Sink. It notifies people that alsbot will never know the command's exit status.
func (sr *stepRecorder) Orphan() {
	sr.remark("the command still runs on the node, but the process that records its exit status was killed: " +
		"alsbot will see it end, but not its status. " +
		"Wait for it, or type `cancel " + sr.run + "`")
}

// remark shows a text in the message of the step's run. The text "" removes an earlier remark.
func (sr *stepRecorder) remark(text string) {
	sr.amend(func(r *runs.Run) { sr.setRemark(r, text) })
}

// setRemark sets the text that tells people about a step's trouble, such as a lost contact. The text "" says that the trouble is over.
// A run has only one remark. r.Troubled lists the running steps with trouble, and the run keeps a remark as long as that list isn't empty.
func (sr *stepRecorder) setRemark(r *runs.Run, text string) {
	r.Troubled = slices.DeleteFunc(r.Troubled, func(step string) bool { return step == sr.rec.ID })
	if text != "" {
		r.Troubled = append(r.Troubled, sr.rec.ID)
	}

	r.Remark = text
	if text == "" && len(r.Troubled) > 0 {
		r.Remark = "a step on another host still has no contact, or has exceeded its time limit. No new turn begins meanwhile"
	}
}

// amend changes the record of the step's run, unless the run has ended, and signals the change. It only logs an error.
func (sr *stepRecorder) amend(fn func(r *runs.Run)) {
	err := sr.w.Ledger.AmendOutline(sr.ctx, sr.run, func(r *runs.Run) {
		if !r.State.Final() {
			fn(r)
		}
	})
	if err != nil && sr.ctx.Err() == nil {
		sr.w.Log.Error("noting the state of a node", "run", sr.run, "error", err)
	}
	sr.w.Signal(sr.run)
}

// unansweredPrompt returns an error if the output ends in a prompt, and nothing has followed it for a while.
func (sr *stepRecorder) unansweredPrompt() error {
	sr.mu.Lock()
	defer sr.mu.Unlock()
	if sr.lastOutputAt.IsZero() || time.Since(sr.lastOutputAt) < promptSilence {
		return nil
	}
	if !reach.AtPrompt(sr.tail.Bytes()) {
		return nil
	}
	return reach.TooSlow(promptSilence, sr.tail.Bytes())
}

// showContact shows people why the step's node is unreachable (err), and what they may do if it stays so. With nil, it shows that the
// node is reachable again.
func (sr *stepRecorder) showContact(err error) {
	nodeErr, isNodeErr := errors.AsType[*executor.Error](err)
	if err != nil && !isNodeErr {
		sr.remark(err.Error()) // The error is alsbot's own, not the node's.
		return
	}

	sr.noteContact(err == nil)
	sr.amend(func(r *runs.Run) {
		if err == nil {
			sr.setRemark(r, "")
			if len(r.Troubled) == 0 {
				r.Unresponsive = time.Time{}
			}
			return
		}

		if r.Unresponsive.IsZero() {
			r.Unresponsive = time.Now().UTC().Round(0)
		}

		sr.setRemark(r, err.Error())
		if nodeErr.Kind == executor.Interrupted {
			r.Remark = sr.target.Name + ": the connection was lost. The command may still be running there, and alsbot keeps trying"
		}
		sr.noteOutage(r)
	})
}

// noteOutage notes that the step lost contact, and adds to the run's remark what happens if the node doesn't come back.
func (sr *stepRecorder) noteOutage(r *runs.Run) {
	sr.mu.Lock()
	defer sr.mu.Unlock()

	sr.wasUnreachable = true
	if sr.rec.Step.Harmless {
		r.Remark += ". If the host isn't back by " + sr.silentSince.Add(harmlessPatience).UTC().Format("15:04 MST") + ", its step fails"
		return
	}

	neverArrived := !sr.maybeSent && !sr.claimed
	if startBy := sr.startBy(); neverArrived && !startBy.IsZero() {
		r.Remark += ". It will start by " + startBy.UTC().Format("15:04 MST") + ", or not at all"
	}

	r.Remark += fmt.Sprintf(". No contact since %s. If the node isn't back by %s, you can type `acknowledge %s`: "+
		"this gives up on the run and unblocks the @%s queue",
		r.Unresponsive.Format("2006-01-02 15:04 MST"), r.Unresponsive.Add(GiveUpAfter).Format("15:04 MST"), r.ID, r.Request.Cluster)
}

// noteContact keeps track of since when the node has been unreachable.
func (sr *stepRecorder) noteContact(answers bool) {
	sr.mu.Lock()
	defer sr.mu.Unlock()
	if answers {
		sr.silentSince = time.Time{}
	} else if sr.silentSince.IsZero() {
		sr.silentSince = time.Now()
	}
}

// silentFor returns how long the node has been unreachable, or 0 if it answers.
func (sr *stepRecorder) silentFor() time.Duration {
	sr.mu.Lock()
	defer sr.mu.Unlock()
	if sr.silentSince.IsZero() {
		return 0
	}
	return time.Since(sr.silentSince)
}

// lostContact reports whether the node has been unreachable during the step.
func (sr *stepRecorder) lostContact() bool {
	sr.mu.Lock()
	defer sr.mu.Unlock()
	return sr.wasUnreachable
}

// GiveUpAfter is how long a node must be unreachable before a person may give up on its run. A reboot or a network repair has ended
// by then.
const GiveUpAfter = 10 * time.Minute
