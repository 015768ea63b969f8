package runs

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"alsbot/store"
)

// packAbove is the size of a run's commands, in bytes, above which the run is stored packed. Smaller runs keep the plain form.
const packAbove = 256 << 10

// plainRun is a Run without its own UnmarshalJSON.
type plainRun Run

// packedRun is a run whose commands share their words. A run on many nodes has the same scripts and packages in each node's steps,
// and would outgrow a record. If there are Words, each Argv has a single element, which lists the indexes of its words.
type packedRun struct {
	*plainRun
	Words []string `json:"argv_words,omitempty"`
}

// runBucket stores large runs packed. Run.UnmarshalJSON reads both forms.
type runBucket struct{ store.Bucket[Run] }

// Put stores a run.
func (b runBucket) Put(tx store.Tx, id string, r Run) error {
	size := 0
	for _, argv := range r.commands() {
		for _, word := range *argv {
			size += len(word)
		}
	}
	if size <= packAbove {
		return b.Bucket.Put(tx, id, r)
	}
	return store.Bucket[packedRun]{Name: b.Name}.Put(tx, id, pack(r))
}

// commands returns the Argv of each step of the run and of its plan.
func (r *Run) commands() (all []*[]string) {
	for i := range r.Steps {
		all = append(all, &r.Steps[i].Step.Argv)
	}
	if p := r.Plan; p != nil {
		for i := range p.Steps {
			all = append(all, &p.Steps[i].Argv)
		}
		for i := range p.Verify {
			all = append(all, &p.Verify[i].Argv)
		}
	}
	return all
}

// pack returns a packed copy of a run.
func pack(r Run) packedRun {
	r.Steps = slices.Clone(r.Steps)
	if r.Plan != nil {
		p := *r.Plan
		p.Steps, p.Verify = slices.Clone(p.Steps), slices.Clone(p.Verify)
		r.Plan = &p
	}
	packed := packedRun{plainRun: (*plainRun)(&r)}
	indexOf := map[string]string{}
	for _, argv := range r.commands() {
		var indexes []string
		for _, word := range *argv {
			if indexOf[word] == "" {
				indexOf[word], packed.Words = strconv.Itoa(len(packed.Words)), append(packed.Words, word)
			}
			indexes = append(indexes, indexOf[word])
		}
		if len(indexes) > 0 {
			*argv = []string{strings.Join(indexes, " ")}
		}
	}
	return packed
}

// unpack gives each step its words back.
func (p packedRun) unpack() error {
	if len(p.Words) == 0 {
		return nil
	}
	for _, argv := range (*Run)(p.plainRun).commands() {
		indexes := strings.Fields(strings.Join(*argv, " "))
		*argv = (*argv)[:0]
		for _, index := range indexes {
			i, err := strconv.Atoi(index)
			if err != nil || i < 0 || i >= len(p.Words) {
				return fmt.Errorf("a step refers to the word %.20q, which the record lacks", index)
			}
			*argv = append(*argv, p.Words[i])
		}
	}
	return nil
}
