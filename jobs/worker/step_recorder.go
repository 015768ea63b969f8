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
	promptTail    = 4 << 10
)

// stepRecorder records one step as it runs: its output goes to the store's
// blob, and the offset that is safe there is committed after it. After a crash,
// output beyond the committed offset is fetched again and overwrites itself.
type stepRecorder struct {
	cluster string // the name of the run's cluster
	w       *Worker
	ctx     context.Context
	run     string
	rec     *runs.StepRecord
	target  executor.Target

	attempted            time.Time // when this attempt began
	committed, signalled time.Time
	stale                bool // an earlier attempt has left a remark on the run
	onlyReads            bool // the run is a read, whose steps are stored only with its verdict

	mu        sync.Mutex // guards what the step's guard reads
	maybeSent bool       // a start may have reached the node without alsbot knowing
	last      reach.Tail // the end of the output
	grew      time.Time  // the time of the last output
	cut       error      // why the step was ended
	lost      bool       // the node was unreachable
	silent    time.Time  // since when the node is unreachable; zero while it answers
	claimed   bool       // the node has begun the command
}

func (k *stepRecorder) limit() time.Duration {
	if k.rec.Step.Limit > 0 {
		return k.rec.Step.Limit
	}
	return stepLimit
}

// maxOutputSize limits the stored output of a change. A node may print without end, and all clusters share the disk of the alsbot host.
const maxOutputSize = 2 << 30

// maxSize is how many bytes of the step's output are kept.
func (k *stepRecorder) maxSize() int64 {
	most := int64(maxOutputSize)
	if k.rec.Step.Repeatable {
		most = reach.MaxReadSize
	}
	return min(most, k.w.Store.MaxBlob())
}

// left is how long the step may still run, by the clock.
func (k *stepRecorder) left() time.Duration { return time.Until(k.rec.Started.Add(k.limit())) }

// startBy returns the latest time at which the step may begin, because nobody expects it later. A clean-up step has no such time.
// An undrain step is welcome late too, so its time counts from each attempt.
func (k *stepRecorder) startBy() time.Time {
	switch {
	case k.rec.Step.Always:
		return time.Time{}
	case k.rec.Step.Turn.Phase == turn.Undrain:
		return k.attempted.Add(gate.StartBy)
	}
	return k.rec.Started.Add(gate.StartBy)
}

func (k *stepRecorder) setCut(err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.cut = err
}

func (k *stepRecorder) cutReason() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.cut
}

// Started records that the node has begun the command. From now on it is never
// begun again.
func (k *stepRecorder) Started() error {
	if k.stale {
		k.stale = false
		k.showLink(nil)
	}

	k.mu.Lock()
	k.claimed = true
	k.mu.Unlock()
	if k.rec.Begun {
		return nil
	}

	k.rec.Begun = true
	return k.w.putStep(k.ctx, k.run, *k.rec)
}

// Output stores the bytes at offset, up to the most that a step may print. A
// read ends there; a command that changes something goes on.
func (k *stepRecorder) Output(offset int64, p []byte) error {
	keep := p[:max(0, min(int64(len(p)), k.maxSize()-offset))]
	if len(keep) > 0 {
		if err := k.w.Store.WriteBlob(k.ctx, k.rec.Blob, offset, keep); err != nil {
			return fmt.Errorf("keeping the output of run %s: %w", k.run, err)
		}
	}

	if len(keep) < len(p) {
		err := reach.TooMuchOutput(k.maxSize())
		if k.cutReason() == nil {
			k.setCut(err)
		}
		if k.rec.Step.Repeatable {
			return err
		}
	}

	k.rec.Size = offset + int64(len(p))
	now := time.Now()
	err := k.remember(now, p)
	if now.Sub(k.signalled) > signalEvery {
		k.signalled = now
		k.w.Signal(k.run)
	}

	// A repeatable step starts again after a crash, so its offset isn't stored.
	if k.rec.Step.Repeatable || now.Sub(k.committed) < commitEvery {
		return err
	}

	k.committed = now
	return k.w.putStep(k.ctx, k.run, *k.rec)
}

// remember keeps the end of what was printed.
func (k *stepRecorder) remember(now time.Time, p []byte) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.last.Keep = promptTail
	k.grew = now
	_, err := k.last.Write(p)
	return err
}

// loadEarlierOutput reads back what the step printed before this process started, because it may end in an unanswered prompt.
// Output that the store lacks, as after a restore without the outputs, will be fetched again.
func (k *stepRecorder) loadEarlierOutput() error {
	n, err := k.w.Store.BlobSize(k.ctx, k.rec.Blob)
	if err != nil {
		return err
	}

	k.rec.Size = min(k.rec.Size, n)
	if k.rec.Size == 0 {
		return nil
	}

	tail, err := k.w.Outputs.Tail(k.ctx, *k.rec, promptTail)
	if err != nil {
		return err
	}
	return k.remember(time.Now(), tail)
}

// Write takes the output of a plain exec.
func (k *stepRecorder) Write(p []byte) (int, error) {
	if err := k.Output(k.rec.Size, p); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Link shows people that the node is unreachable, or reachable again.
func (k *stepRecorder) Link(err error) {
	if err != nil {
		var e *executor.Error
		sure := errors.As(err, &e) && e.Kind == executor.Unreachable
		k.mu.Lock()
		k.maybeSent = k.maybeSent || !sure
		k.mu.Unlock()
		k.w.Log.Warn("node out of reach during a run", "run", k.run, "node", k.target.Name, "error", err)
	}
	k.w.Contacts.Record(k.ctx, k.cluster, k.target, err)
	k.showLink(err)
}

// Orphan tells people that alsbot will never know the command's exit status.
func (k *stepRecorder) Orphan() {
	k.remark("the command still runs on the node, but the process that records its exit status was killed: " +
		"alsbot will see it end, but not its status. " +
		"Wait for it, or type `cancel " + k.run + "`")
}

// remark shows a text in the message of the step's run. The text "" removes an earlier remark.
func (k *stepRecorder) remark(text string) {
	k.amend(func(r *runs.Run) { k.setRemark(r, text) })
}

// setRemark is remark within a transaction. A run has one remark, which stays while any step under way has a reason for one.
func (k *stepRecorder) setRemark(r *runs.Run, text string) {
	r.Troubled = slices.DeleteFunc(r.Troubled, func(step string) bool { return step == k.rec.ID })
	if text != "" {
		r.Troubled = append(r.Troubled, k.rec.ID)
	}
	r.Remark = text
	if text == "" && len(r.Troubled) > 0 {
		r.Remark = "a step on another host still has no contact, or has exceeded its time limit. No new turn begins meanwhile"
	}
}

// amend changes the record of a run that still runs, and shows it.
func (k *stepRecorder) amend(fn func(r *runs.Run)) {
	err := k.w.Ledger.AmendOutline(k.ctx, k.run, func(r *runs.Run) {
		if !r.State.Final() {
			fn(r)
		}
	})
	if err != nil && k.ctx.Err() == nil {
		k.w.Log.Error("noting the state of a node", "run", k.run, "error", err)
	}
	k.w.Signal(k.run)
}

// unansweredPrompt reports a prompt that nobody has answered for a while.
func (k *stepRecorder) unansweredPrompt() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.grew.IsZero() || time.Since(k.grew) < promptSilence {
		return nil
	}
	if !reach.AtPrompt(k.last.Bytes()) {
		return nil
	}
	return reach.TooSlow(promptSilence, k.last.Bytes())
}

// showLink shows people why the step's node is unreachable (err), and what they may do if it
// stays so, or that it is reachable again (nil).
func (k *stepRecorder) showLink(err error) {
	var of *executor.Error
	if err != nil && !errors.As(err, &of) {
		k.remark(err.Error()) // The error is alsbot's own, not the node's.
		return
	}

	k.noteContact(err == nil)
	k.amend(func(r *runs.Run) {
		if err == nil {
			k.setRemark(r, "")
			if len(r.Troubled) == 0 {
				r.Unresponsive = time.Time{}
			}
			return
		}

		if r.Unresponsive.IsZero() {
			r.Unresponsive = time.Now().UTC().Round(0)
		}

		k.setRemark(r, err.Error())
		if of.Kind == executor.Interrupted {
			r.Remark = k.target.Name + ": the connection was lost. The command may still be running there, and alsbot keeps trying"
		}

		k.mu.Lock()
		defer k.mu.Unlock()

		k.lost = true
		if k.rec.Step.Harmless {
			r.Remark += ". If the host isn't back by " + k.silent.Add(harmlessPatience).UTC().Format("15:04 MST") + ", its step fails"
			return
		}

		if by := k.startBy(); !k.maybeSent && !k.claimed && !by.IsZero() {
			r.Remark += ". It will start by " + by.UTC().Format("15:04 MST") + ", or not at all"
		}

		r.Remark += fmt.Sprintf(". No contact since %s. If the node isn't back by %s, you can type `acknowledge %s`: "+
			"this gives up on the run and unblocks the @%s queue",
			r.Unresponsive.Format("2006-01-02 15:04 MST"), r.Unresponsive.Add(GiveUpAfter).Format("15:04 MST"), r.ID, r.Request.Cluster)
	})
}

func (k *stepRecorder) noteContact(answers bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if answers {
		k.silent = time.Time{}
	} else if k.silent.IsZero() {
		k.silent = time.Now()
	}
}

// silentFor returns how long the node has been unreachable, or 0 if it answers.
func (k *stepRecorder) silentFor() time.Duration {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.silent.IsZero() {
		return 0
	}
	return time.Since(k.silent)
}

// lostContact reports whether the node has been unreachable during the step.
func (k *stepRecorder) lostContact() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.lost
}

// GiveUpAfter is how long a node must be unreachable before a person may give up on its run. A reboot or a network repair has ended
// by then.
const GiveUpAfter = 10 * time.Minute
