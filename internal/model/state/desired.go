package state

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Desired is a fact that a run is to bring about. It is data, so people can see it before they approve, and
// the digest of what they approve covers it.
type Desired struct {
	Subject  Subject  `json:"subject"`
	Relation Relation `json:"relation,omitempty"`
	Value    string   `json:"value"` // Value is "" if it depends on something that couldn't be read.
	// MissIsUnconfirmed is true if a miss proves no failure, and only keeps the run from being confirmed.
	MissIsUnconfirmed bool `json:"doubt,omitempty"`
}

// Listed describes the wants, one in each line. Wants that differ only in the node share a line.
func Listed(desired []Desired) (lines []string) {
	nodes := map[Desired][]string{}
	var order []Desired
	for _, w := range desired {
		shared := w
		shared.Subject.Node = ""
		shared.MissIsUnconfirmed = false
		if nodes[shared] == nil {
			order = append(order, shared)
		}
		nodes[shared] = append(nodes[shared], w.Subject.Node)
	}

	for _, shared := range order {
		shared.Subject.Node = strings.Join(nodes[shared], ", ")
		lines = append(lines, shared.Subject.String()+": "+cmp.Or(strings.TrimSpace(string(shared.Relation)+" "+shared.Value), "as it should be"))
	}

	return lines
}

// None is the value of a subject that lists problems, if there are none.
const None = "none"

// results are the wanted values that describe the outcome of an action. A miss of such a want shows only the value that was found.
var results = []string{None, "done", "verified"}

// Relation is how a found value has to stand to the wanted one.
type Relation string

// Relations. All but Is compare numbers.
const (
	Is      Relation = ""
	Within  Relation = "within" // 3.4.2 is within 3.4
	Above   Relation = "above"
	Below   Relation = "below"
	AtLeast Relation = "at least"
)

// Miss is a want that a state doesn't have, and what it has instead.
type Miss struct {
	Desired Desired `json:"want"`
	Found   Fact    `json:"found,omitzero"`
	// Proven is false if nobody can tell whether the state has it.
	Proven bool `json:"proven,omitempty"`
}

func (m Miss) String() string {
	subject := m.Desired.Subject.String()
	found := m.Found.String()
	switch {
	case slices.Contains(results, m.Desired.Value):
		return subject + ": " + found
	case m.Found.Value == "" || m.Desired.Value == "":
		return subject + " is " + found
	case m.Found.Value == m.Desired.Value:
		return subject + " is still " + found
	}

	return subject + " is " + found + ", not " +
		strings.TrimSpace(strings.TrimPrefix(string(m.Desired.Relation), string(Within))+" "+m.Desired.Value)
}

// Misses returns the wants that the state doesn't have. If it has them all before a run, there is nothing
// to do.
func (s State) Misses(desired []Desired) (out []Miss) {
	for _, w := range desired {
		found := s[w.Subject]
		if held, known := w.holds(found); !held {
			out = append(out, Miss{w, found, known && !w.MissIsUnconfirmed})
		}
	}
	return out
}

// holds reports whether a fact is the wanted one. known is false if nobody can tell.
func (w Desired) holds(f Fact) (held, known bool) {
	if f.Value == "" || w.Value == "" {
		return false, false
	}
	if w.Relation != Is && !number.MatchString(f.Value) {
		return false, true
	}

	order, known := Compare(f.Value, w.Value)
	// A value in another numbering can't be ordered, but it shows that the version has changed.
	renumbered := !known && f.Value != w.Value
	switch w.Relation {
	case Is:
		return f.Value == w.Value, true
	case Within:
		held = strings.HasPrefix(f.Value+".", w.Value+".")
	case Above:
		return order > 0 || renumbered, known || renumbered
	case Below:
		return order < 0 || renumbered, known || renumbered
	case AtLeast:
		held = order >= 0
	}

	return held && known, known
}

var number = regexp.MustCompile(`[0-9]+(\.[0-9]+)*`)

// Compare orders two values by their numbers, part by part: 3.4.10 comes after 3.4.9. A value without a
// number comes first. Numbers with other words around them can't be compared: nobody knows whether
// ALS 1.2 is older than Stackato 3.4.
func Compare(a, b string) (order int, known bool) {
	x, y := number.FindString(a), number.FindString(b)
	if x == "" {
		return -1, true
	}
	if strings.Replace(a, x, "", 1) != strings.Replace(b, y, "", 1) {
		return 0, false
	}

	xs, ys := strings.Split(x, "."), strings.Split(y, ".")
	for i := range min(len(xs), len(ys)) {
		m, errM := strconv.ParseInt(xs[i], 10, 64)
		n, errN := strconv.ParseInt(ys[i], 10, 64)
		if errM != nil || errN != nil {
			return 0, false
		}
		if m != n {
			return cmp.Compare(m, n), true
		}
	}

	return cmp.Compare(len(xs), len(ys)), true
}
