package runs

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/runs/scriptstore"
	"alsbot/store"
)

// A stored run contains a reference in the place of each script's text, and gets the text back when it is read whole. If the stored
// text is missing or altered, the reference stays. Lists, queues and retention can then still read the run, and
// Ledger.EndIfDamaged ends it.

// referencePrefix begins an argument that stands for a script. The script's hash follows.
// The executor refuses a command with a NUL, so no node can get a reference, and no script that can run looks like one.
const referencePrefix = "\x00sha256:"

// shortestShared is the length in bytes of the shortest script that runs share. A reference to a shorter one would save no space.
const shortestShared = 200

// These are positions in the command `SHELL -c TEXT NAME`.
const (
	atText = 2
	atName = 3
)

// allSteps returns a pointer to each step of the run and of its plan.
func (r *Run) allSteps() (steps []*model.Step) {
	for i := range r.Steps {
		steps = append(steps, &r.Steps[i].Step)
	}
	for _, list := range listsOf(r.Plan) {
		for i := range *list {
			steps = append(steps, &(*list)[i])
		}
	}
	return steps
}

// listsOf returns a pointer to each list of steps in a plan. The plan may be nil.
func listsOf(p *model.Plan) []*[]model.Step {
	if p == nil {
		return nil
	}
	return []*[]model.Step{&p.Steps, &p.Verify, &p.Between, &p.Health}
}

// withOwnSteps returns a copy of a run whose steps can be changed without changing those of the original.
func withOwnSteps(r Run) Run {
	r.Steps = slices.Clone(r.Steps)
	if r.Plan != nil {
		r.Plan = new(*r.Plan)
	}
	for _, list := range listsOf(r.Plan) {
		*list = slices.Clone(*list)
	}
	return r
}

// referencedHash returns the hash of a step's script, if the step contains only a reference to it. Stored runs have such references,
// so that the text of each script is stored once.
func referencedHash(s *model.Step) (hash string, isReference bool) {
	if len(s.Argv) <= atText {
		return "", false
	}
	return strings.CutPrefix(s.Argv[atText], referencePrefix)
}

// withReferences prepares a run for the store, which keeps each long script only once. It returns a copy of the run in which the script
// of each command `SHELL -c TEXT` is replaced by a reference with its hash. scripts contains the texts by their hashes, as
// scriptstore.Set takes them. The text is "" for a script that the run already had only as a reference.
func withReferences(r Run) (_ Run, scripts map[string]string) {
	r = withOwnSteps(r)
	scripts = map[string]string{}
	references := map[string]string{} // The key is the text, which a thousand steps may share.
	for _, step := range r.allSteps() {
		if hash, isReference := referencedHash(step); isReference {
			if _, listed := scripts[hash]; !listed {
				scripts[hash] = ""
			}
			continue
		}

		isShellScript := len(step.Argv) > atText && step.Argv[1] == "-c"
		if !isShellScript || len(step.Argv[atText]) < shortestShared {
			continue
		}

		text := step.Argv[atText]
		reference, isKnown := references[text]
		if !isKnown {
			hash := scriptstore.Hash([]byte(text))
			reference = referencePrefix + hash
			scripts[hash] = text
			references[text] = reference
		}

		step.Argv = slices.Clone(step.Argv)
		step.Argv[atText] = reference
	}

	return r, scripts
}

// readScripts puts the texts of scripts back into a run that was just decoded. A stored run has only their hashes, because runs share
// the texts. If a stored text is missing or altered, the step keeps the hash.
func (r *Run) readScripts(tx store.Tx) error {
	textByHash := map[string]string{}
	for _, step := range r.allSteps() {
		hash, isReference := referencedHash(step)
		if !isReference {
			continue
		}

		text, isRead := textByHash[hash]
		if !isRead {
			var err error
			if text, err = scriptstore.Get(tx, hash); err != nil {
				return fmt.Errorf("reading a script of run %s from the store: %w", r.ID, err)
			}
			textByHash[hash] = text
		}

		// The text is empty if it is missing or altered.
		if text != "" {
			step.Argv[atText] = text
		}
	}

	return nil
}

// damagedScript returns a clause that names the first script which is missing or altered in the store, or "" if there is none.
// The run must have been read whole. That replaces each stored hash by its script's text, so a remaining hash means damage.
func (r *Run) damagedScript() string {
	for _, step := range r.allSteps() {
		hash, isReference := referencedHash(step)
		if !isReference {
			continue
		}

		name := step.Argv[0]
		if step.IsScript() {
			name = step.Argv[atName]
		}
		return fmt.Sprintf("the script %.40s (%.12s) is missing from alsbot's store, or was altered there", name, hash)
	}
	return ""
}
