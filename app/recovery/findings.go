package recovery

import (
	"fmt"
	"slices"
	"sync"

	"alsbot/internal/text/printed"
)

// findingKind is a category of findings, which are printed together below its heading.
type findingKind struct {
	heading string
	// nextStep says what to do. A finding of a kind with a next step leaves the recovery unfinished.
	nextStep string
}

const runAgain = "run `alsbot recover` again"

// The kinds of findings, in the order in which they are printed.
var (
	unreadableNode = findingKind{
		heading:  "These nodes can't be read",
		nextStep: "Bring the missing nodes back, accept new host keys with `alsbot trust`, and " + runAgain,
	}
	unreadableLocation = findingKind{
		heading:  "These locations can't be read",
		nextStep: "Mount the missing locations or correct the config, and " + runAgain,
	}
	unreadableFile = findingKind{
		heading:  "These files can't be read",
		nextStep: "Make the files above readable, and " + runAgain,
	}
	lockedCopy = findingKind{
		heading:  "The config has no key for these copies",
		nextStep: "Set backup.age_identity to the key of the copies, and " + runAgain,
	}
	stillActive = findingKind{
		heading:  "The old alsbot has started a command on these nodes, and keeps them",
		nextStep: "Stop the old alsbot, and " + runAgain,
	}
	foreignNode = findingKind{
		heading:  "These nodes belong to another installation",
		nextStep: "If the other installation is lost too, name it with --installation",
	}
	neighbor = findingKind{
		heading:  "These installations have written about the same clusters",
		nextStep: "If one of those is lost, name it with --installation",
	}
	alteredFile = findingKind{
		heading:  "These adopted files aren't what their records say",
		nextStep: "Do not rely on the files that differ from their records",
	}

	badSnapshot       = findingKind{heading: "These snapshots don't open"}
	badRecord         = findingKind{heading: "These records can't be used, and stay as they are"}
	recordWithoutFile = findingKind{heading: "These records have no file"}
	contradiction     = findingKind{heading: "These files contradict what is known of their backups, and aren't adopted"}
	foreignCopy       = findingKind{heading: "These files are of other installations or clusters, and are left alone"}
	unknownFile       = findingKind{heading: "These files are no backups of this config's clusters, and are left alone"}

	kinds = []findingKind{
		unreadableNode, unreadableLocation, unreadableFile, lockedCopy, stillActive, foreignNode, neighbor, alteredFile,
		badSnapshot, badRecord, recordWithoutFile, contradiction, foreignCopy, unknownFile,
	}
)

// maxPrinted is how many findings of one kind are printed.
const maxPrinted = 20

// findings collects what people have to know about single files and nodes. Its method note is safe for concurrent use.
type findings struct {
	mu    sync.Mutex
	lines map[findingKind][]string // lines contains the findings that weren't printed yet.
	seen  map[findingKind]bool     // seen contains each kind that was ever noted.
}

// note adds a finding. Its text is made printable and shortened, because it may come from a node or a file.
func (f *findings) note(k findingKind, format string, args ...any) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if f.lines == nil {
		f.lines = map[findingKind][]string{}
		f.seen = map[findingKind]bool{}
	}

	const maxLength = 600
	f.lines[k] = append(f.lines[k], printed.Printable(fmt.Sprintf(format, args...), maxLength))
	f.seen[k] = true
}

// flush prints the findings since its last call, grouped by kind, sorted and without duplicates.
func (f *findings) flush(say func(string)) {
	for _, k := range kinds {
		lines := slices.Compact(slices.Sorted(slices.Values(f.lines[k])))
		if len(lines) == 0 {
			continue
		}

		delete(f.lines, k)
		say(k.heading + ":")
		for _, line := range lines[:min(len(lines), maxPrinted)] {
			say("  " + line)
		}

		if len(lines) > maxPrinted {
			say(fmt.Sprintf("  and %d more", len(lines)-maxPrinted))
		}
	}
}

// nextSteps returns a sentence of advice for each kind of finding that leaves the recovery unfinished.
func (f *findings) nextSteps() (sentences []string) {
	for _, k := range kinds {
		if f.seen[k] && k.nextStep != "" {
			sentences = append(sentences, k.nextStep+".")
		}
	}
	return sentences
}
