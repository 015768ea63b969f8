package recovery

import (
	"fmt"
	"slices"
	"sync"

	"alsbot/internal/text/printed"
)

// kind is a sort of finding, with its heading.
type kind struct {
	heading string
	// next says what to do. A kind that has it leaves the recovery unfinished.
	next string
}

const again = "run `alsbot recover` again"

// The kinds of findings, in the order in which they are printed.
var (
	silentNode    = kind{"These nodes can't be read", "Bring the missing nodes back, accept new host keys with `alsbot trust`, and " + again}
	silentPlace   = kind{"These locations can't be read", "Mount the missing locations or correct the config, and " + again}
	unreadFile    = kind{"These files can't be read", "Make the files above readable, and " + again}
	lockedCopy    = kind{"The config has no key for these copies", "Set backup.age_identity to the key of the copies, and " + again}
	stillActive   = kind{"The old alsbot has started a command on these nodes, and keeps them", "Stop the old alsbot, and " + again}
	foreignNode   = kind{"These nodes belong to another installation", "If the other installation is lost too, name it with --installation"}
	neighbour     = kind{"These installations have written about the same clusters", "If one of those is lost, name it with --installation"}
	spoiledFile   = kind{"These adopted files aren't what their records say", "Do not rely on the files that differ from their records"}
	badSnapshot   = kind{heading: "These snapshots don't open"}
	badRecord     = kind{heading: "These records can't be used, and stay as they are"}
	lonelyRecord  = kind{heading: "These records have no file"}
	contradiction = kind{heading: "These files contradict what is known of their backups, and aren't adopted"}
	foreignCopy   = kind{heading: "These files are of other installations or clusters, and are left alone"}
	strangeFile   = kind{heading: "These files are no backups of this config's clusters, and are left alone"}

	kinds = []kind{silentNode, silentPlace, unreadFile, lockedCopy, stillActive, foreignNode, neighbour, spoiledFile, badSnapshot,
		badRecord, lonelyRecord, contradiction, foreignCopy, strangeFile}
)

// maxNamed is how many findings of one kind are printed.
const maxNamed = 20

// findings collects what people have to know of single files and nodes. It is safe for concurrent use.
type findings struct {
	mu    sync.Mutex
	lines map[kind][]string
	seen  map[kind]bool
}

func (f *findings) note(k kind, format string, args ...any) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.lines == nil {
		f.lines = map[kind][]string{}
		f.seen = map[kind]bool{}
	}
	f.lines[k] = append(f.lines[k], printed.Printable(fmt.Sprintf(format, args...), 600))
	f.seen[k] = true
}

// flush prints the findings since its last call.
func (f *findings) flush(say func(string)) {
	for _, k := range kinds {
		lines := slices.Compact(slices.Sorted(slices.Values(f.lines[k])))
		if len(lines) == 0 {
			continue
		}

		delete(f.lines, k)
		say(k.heading + ":")
		for _, line := range lines[:min(len(lines), maxNamed)] {
			say("  " + line)
		}

		if len(lines) > maxNamed {
			say(fmt.Sprintf("  and %d more", len(lines)-maxNamed))
		}
	}
}

// left returns a sentence for each kind of finding that leaves the recovery unfinished.
func (f *findings) left() (sentences []string) {
	for _, k := range kinds {
		if f.seen[k] && k.next != "" {
			sentences = append(sentences, k.next+".")
		}
	}
	return sentences
}
