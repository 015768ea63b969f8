package jobs

import (
	"context"
	"time"

	"alsbot/als"
	"alsbot/runs"
	"alsbot/store"
)

// PrintedMost is printedMost.
const PrintedMost = printedMost

// Print passes output at an offset to the recorder of a step, and returns why
// the step counts as cut off.
func Print(ctx context.Context, st store.Store, offset int64, text string) (cut, err error) {
	k := &stepRecorder{w: &worker{st: st, signal: func(string) {}}, ctx: ctx, rec: &runs.StepRecord{Step: als.Step{}, Blob: "x"}, committed: time.Now(), signalled: time.Now()}
	err = k.Output(offset, []byte(text))
	return k.why(), err
}

// AnsweredCommands lists the commands of alsbot's own that have an answer.
func AnsweredCommands() (names []string) {
	for _, b := range builtinCommands {
		if b.reply != nil || b.instead != nil {
			names = append(names, b.op.Name)
		}
	}
	return names
}

// ReadPlaces returns the two methods of new places for reads.
func ReadPlaces(kick func(run string)) (take func(runs.Run) (bool, error), leave func(run string) bool) {
	rp := newReadPlaces(kick)
	return rp.take, rp.leave
}
