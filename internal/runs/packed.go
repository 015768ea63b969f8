package runs

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"alsbot/internal/runs/scriptstore"
	"alsbot/store"
)

// packAbove is the size of a run's commands, in bytes, above which the run is stored packed. Smaller runs keep the plain form.
const packAbove = 256 << 10

// plainRun is a Run without its own UnmarshalJSON.
type plainRun Run

// packedRun is the stored form of a run. A run on many nodes has the same packages in each node's steps, and would outgrow a record,
// so its commands may share their words. If there are Words, each Argv has a single element, which lists the indexes of its words.
type packedRun struct {
	*plainRun
	Words []string `json:"argv_words,omitempty"`
	// Compressed contains the bulk of a run that ended, if the record couldn't hold it otherwise.
	Compressed []byte `json:"compressed,omitempty"`
	// Layout is set if this is only the outline of a run on a large cluster.
	Layout *layout `json:"layout,omitempty"`
}

// UnmarshalJSON reads a stored run. It expands what was shortened to fit the record, and fills in what earlier versions didn't store.
func (p *packedRun) UnmarshalJSON(b []byte) error {
	type fields packedRun // This type has no methods, so decoding it doesn't lead here again.
	if p.plainRun == nil {
		p.plainRun = &plainRun{}
	}

	if err := json.Unmarshal(b, (*fields)(p)); err != nil {
		return fmt.Errorf("reading a run: %w", err)
	}
	if err := p.unpack(); err != nil {
		return fmt.Errorf("reading a run: %w", err)
	}

	p.Words = nil
	p.Compressed = nil
	if p.Layout == nil { // A run with a layout has its plan in another record, and the cause depends on the plan.
		(*Run)(p.plainRun).deriveEarlierCause()
	}

	// Offers are the commands behind a message's buttons. Earlier versions stored them only in the verdict.
	// The run gets those offers if the run and the verdict have the same advice.
	verdictHasOffers := p.Verdict != nil && len(p.Verdict.Next.Offers) > 0
	if verdictHasOffers && p.Next.Text == p.Verdict.Next.Text {
		p.Next = p.Verdict.Next
	}
	return nil
}

// run returns the run, or the zero Run if none was read.
func (p packedRun) run() Run {
	if p.plainRun == nil {
		return Run{}
	}
	return Run(*p.plainRun)
}

// storedRuns contains the runs in the form in which they are stored. The key is the run's ID.
var storedRuns = store.Bucket[packedRun]{Name: "runs"}

// runBucket reads and writes whole runs, in whichever form the store has them.
type runBucket struct{ Name string }

// Get returns a run, and whether it exists.
func (runBucket) Get(tx store.Tx, id string) (Run, bool, error) {
	outline, ok, err := storedRuns.Get(tx, id)
	if !ok || err != nil {
		return outline.run(), false, err
	}
	r, err := complete(tx, outline)
	return r, err == nil, err
}

// Put stores a run. A final run is compressed if it doesn't fit otherwise, so that even a run whose record is full can be ended.
func (runBucket) Put(tx store.Tx, id string, r Run) error {
	// Runs share the texts of long scripts, so the record gets only references to them.
	r, scripts := withReferences(r)
	if err := scriptstore.Set(tx, id, scripts); err != nil {
		return err
	}
	if r.isStoredInParts() {
		return putLarge(tx, r)
	}

	err := storedRuns.Put(tx, id, storedForm(r))
	if !errors.Is(err, store.ErrTooLong) || !r.State.Final() {
		return err
	}

	compressed, err := compress(r)
	if err != nil {
		return err
	}
	return storedRuns.Put(tx, id, compressed)
}

// Delete removes a run with all its records.
func (runBucket) Delete(tx store.Tx, id string) error {
	if err := storedRuns.Delete(tx, id); err != nil {
		return err
	}
	if err := deleteParts(tx, id); err != nil {
		return err
	}
	return scriptstore.Set(tx, id, nil)
}

// storedForm returns a run in the form for the store. If its commands are large, each distinct word of them is stored only once.
func storedForm(r Run) packedRun {
	size := 0
	for _, argv := range r.commands() {
		for _, word := range *argv {
			size += len(word)
		}
	}

	if size <= packAbove {
		return packedRun{plainRun: (*plainRun)(&r)}
	}
	return pack(r)
}

// Packed returns a value that encodes to shorter JSON than a run with large commands does, and that decodes into the same Run.
func Packed(r Run) any { return storedForm(r) }

// RecordSize returns how many bytes the largest record of an open run takes in the store, which keeps up to store.MaxValue.
func (r Run) RecordSize() (int, error) {
	r, _ = withReferences(r)
	if r.isStoredInParts() {
		return largestRecord(r)
	}
	record, err := json.Marshal(storedForm(r))
	if err != nil {
		return 0, fmt.Errorf("measuring the record of run %s: %w", r.ID, err)
	}
	return len(record), nil
}

// commands returns a pointer to the arguments of each command that is shortened when a large run is stored: those of the run's steps,
// and of its plan's steps and verification. Stored records depend on this choice, so it must not change.
func (r *Run) commands() (argvs []*[]string) {
	for i := range r.Steps {
		argvs = append(argvs, &r.Steps[i].Step.Argv)
	}

	if p := r.Plan; p != nil {
		for i := range p.Steps {
			argvs = append(argvs, &p.Steps[i].Argv)
		}
		for i := range p.Verify {
			argvs = append(argvs, &p.Verify[i].Argv)
		}
	}

	return argvs
}

// pack shrinks a run whose steps repeat the same words, such as the same package names for each host. It returns a copy in which each
// distinct word is stored once in Words, and each command is a list of indexes into Words, such as "0 1 2".
func pack(r Run) packedRun {
	r = withOwnSteps(r)
	packed := packedRun{plainRun: (*plainRun)(&r)}
	indexOf := map[string]string{}
	for _, argv := range r.commands() {
		var indexes []string
		for _, word := range *argv {
			if indexOf[word] == "" {
				indexOf[word] = strconv.Itoa(len(packed.Words))
				packed.Words = append(packed.Words, word)
			}
			indexes = append(indexes, indexOf[word])
		}

		if len(indexes) > 0 {
			*argv = []string{strings.Join(indexes, " ")}
		}
	}

	return packed
}

// unpack expands a run that was shortened to fit its record. Either its large parts were compressed with gzip, or each command was
// replaced by indexes into the list Words, such as "0 1 2". A run with neither stays as it is.
func (p packedRun) unpack() error {
	if len(p.Compressed) > 0 {
		return p.decompress()
	}
	if len(p.Words) == 0 {
		return nil
	}

	for _, argv := range (*Run)(p.plainRun).commands() {
		indexes := strings.Fields(strings.Join(*argv, " "))
		*argv = (*argv)[:0]
		for _, index := range indexes {
			i, err := strconv.Atoi(index)
			isValid := err == nil && i >= 0 && i < len(p.Words)
			if !isValid {
				return fmt.Errorf("a step refers to the word %.20q, which the record lacks", index)
			}
			*argv = append(*argv, p.Words[i])
		}
	}

	return nil
}
