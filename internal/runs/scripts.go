package runs

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/runs/scriptstore"
	"alsbot/store"
)

// A stored run has a reference in the place of each script's text, and gets the text back when it is read whole. If the stored text is
// missing or altered, the reference stays. Lists, queues and retention can then still read the run, and its driver ends it.

// reference begins a word that stands for a script. The script's hash follows.
// The executor refuses a command with a NUL, so no node can get a reference, and no script that can run looks like one.
const reference = "\x00sha256:"

// shortestShared is the length in bytes of the shortest script that runs share. A reference to a shorter one would save no room.
const shortestShared = 200

// These are positions in the command `SHELL -c TEXT NAME`.
const (
	atText = 2
	atName = 3
)

// allSteps returns each step of the run and of its plan.
func (r *Run) allSteps() (all []*model.Step) {
	for i := range r.Steps {
		all = append(all, &r.Steps[i].Step)
	}
	for _, list := range listsOf(r.Plan) {
		for i := range *list {
			all = append(all, &(*list)[i])
		}
	}
	return all
}

// listsOf returns the lists of steps in a plan, which may be nil.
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

// referredBy returns the hash in a step that has a reference in the place of its script.
func referredBy(s *model.Step) (hash string, isReference bool) {
	if len(s.Argv) <= atText {
		return "", false
	}
	return strings.CutPrefix(s.Argv[atText], reference)
}

// withReferences returns a copy of a run that refers to its scripts, and those scripts as scriptstore.Set takes them.
func withReferences(r Run) (_ Run, scripts map[string]string) {
	r = withOwnSteps(r)
	scripts = map[string]string{}
	references := map[string]string{} // The key is the text, which a thousand steps may share.
	for _, s := range r.allSteps() {
		if hash, isReference := referredBy(s); isReference {
			if _, listed := scripts[hash]; !listed {
				scripts[hash] = ""
			}
			continue
		}

		if len(s.Argv) <= atText || s.Argv[1] != "-c" || len(s.Argv[atText]) < shortestShared {
			continue
		}

		text := s.Argv[atText]
		word, known := references[text]
		if !known {
			hash := scriptstore.Hash([]byte(text))
			word = reference + hash
			scripts[hash] = text
			references[text] = word
		}

		s.Argv = slices.Clone(s.Argv)
		s.Argv[atText] = word
	}

	return r, scripts
}

// readScripts replaces the references in a run that has just been decoded by their texts.
func (r *Run) readScripts(tx store.Tx) (err error) {
	texts := map[string]string{}
	for _, s := range r.allSteps() {
		hash, isReference := referredBy(s)
		if !isReference {
			continue
		}

		if _, known := texts[hash]; !known {
			if texts[hash], err = scriptstore.Get(tx, hash); err != nil {
				return fmt.Errorf("reading a script of run %s from the store: %w", r.ID, err)
			}
		}

		if texts[hash] != "" {
			s.Argv[atText] = texts[hash]
		}
	}

	return nil
}

// damagedScript names, in a clause, the first script that a whole run lacks. It returns "" if the run has all its scripts.
func (r *Run) damagedScript() string {
	for _, s := range r.allSteps() {
		if hash, damaged := referredBy(s); damaged {
			name := s.Argv[0]
			if s.IsScript() {
				name = s.Argv[atName]
			}
			return fmt.Sprintf("the script %.40s (%.12s) is missing from alsbot's store, or was altered there", name, hash)
		}
	}
	return ""
}
