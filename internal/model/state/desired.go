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

// Listed describes what has to be true after a run, in lines such as "dea on 10.0.0.12, 10.0.0.13: running". Desired states that differ
// only in the node share a line.
func Listed(desired []Desired) (lines []string) {
	nodes := map[Desired][]string{}
	var order []Desired
	for _, d := range desired {
		shared := d
		shared.Subject.Node = ""
		shared.MissIsUnconfirmed = false
		if nodes[shared] == nil {
			order = append(order, shared)
		}
		nodes[shared] = append(nodes[shared], d.Subject.Node)
	}

	for _, shared := range order {
		shared.Subject.Node = strings.Join(nodes[shared], ", ")
		value := strings.TrimSpace(string(shared.Relation) + " " + shared.Value)
		lines = append(lines, shared.Subject.String()+": "+cmp.Or(value, "as it should be"))
	}

	return lines
}

// None is the value of a subject that lists problems, if there are none.
const None = "none"

// outcomeValues are the desired values that describe the outcome of an action. A miss of such a value shows only what was found.
var outcomeValues = []string{None, "done", "verified"}

// Relation is how a found value has to compare with the desired value.
type Relation string

// Relations. All but Is compare numbers.
const (
	Is      Relation = ""
	Within  Relation = "within" // 3.4.2 is within 3.4
	Above   Relation = "above"
	Below   Relation = "below"
	AtLeast Relation = "at least"
)

// Miss is a desired state that a reading didn't confirm, together with what the reading found instead.
type Miss struct {
	Desired Desired `json:"want"`
	Found   Fact    `json:"found,omitzero"`
	// Proven is false if it is unknown whether the desired state was reached.
	Proven bool `json:"proven,omitempty"`
}

// String says in a clause how something differs after a run from what the run was to achieve, such as "dea on 10.0.0.12 is stopped,
// not running".
func (m Miss) String() string {
	subject := m.Desired.Subject.String()
	found := m.Found.String()
	switch {
	// The desired value is a word such as "done" or "verified", which adds nothing to the text.
	case slices.Contains(outcomeValues, m.Desired.Value):
		return subject + ": " + found
	case m.Found.Value == "" || m.Desired.Value == "": // One of the values couldn't be read.
		return subject + " is " + found
	case m.Found.Value == m.Desired.Value: // The value had to change, for example to a higher version, and didn't.
		return subject + " is still " + found
	}

	relation := strings.TrimPrefix(string(m.Desired.Relation), string(Within)) // The text says "not 3.4", without "within".
	desired := strings.TrimSpace(relation + " " + m.Desired.Value)
	return subject + " is " + found + ", not " + desired
}

// Misses compares s, the values that were read from a cluster, with what a run is to achieve, such as a running role. It returns what
// isn't confirmed. A miss is Proven if the value is known to be wrong, and that counts as a failure. If nothing is missed before a
// run, there is nothing to do.
func (s State) Misses(desired []Desired) (misses []Miss) {
	for _, d := range desired {
		found := s[d.Subject]
		if isMet, isKnown := d.isMetBy(found); !isMet {
			misses = append(misses, Miss{Desired: d, Found: found, Proven: isKnown && !d.MissIsUnconfirmed})
		}
	}
	return misses
}

// isMetBy reports whether a value that was read from the cluster is what a run is to achieve. It has to equal the desired value, or
// compare with it as d.Relation says, as in "at least 3.4". isKnown is false if that can't be decided.
func (d Desired) isMetBy(f Fact) (isMet, isKnown bool) {
	// One of the values couldn't be read.
	if f.Value == "" || d.Value == "" {
		return false, false
	}
	if d.Relation == Is {
		return f.Value == d.Value, true
	}
	if !number.MatchString(f.Value) { // All other relations compare numbers.
		return false, true
	}

	order, isComparable := Compare(f.Value, d.Value)
	if !isComparable {
		// A version in another numbering, such as ALS 1.2 beside Stackato 3.4, can't be ordered. But it shows that the version changed,
		// which is enough for Above and Below.
		needsChange := d.Relation == Above || d.Relation == Below
		hasChangedAsDesired := needsChange && f.Value != d.Value
		return hasChangedAsDesired, hasChangedAsDesired
	}

	switch d.Relation {
	case Within:
		return strings.HasPrefix(f.Value+".", d.Value+"."), true
	case Above:
		return order > 0, true
	case Below:
		return order < 0, true
	case AtLeast:
		return order >= 0, true
	default:
		return false, true
	}
}

var number = regexp.MustCompile(`[0-9]+(\.[0-9]+)*`)

// Compare orders two values by their numbers, part by part: 3.4.10 comes after 3.4.9. order is as in cmp.Compare. If a contains no
// number, it comes first. known is false if the words around the two numbers differ: nobody knows whether ALS 1.2 is older than
// Stackato 3.4.
func Compare(a, b string) (order int, known bool) {
	numberA, numberB := number.FindString(a), number.FindString(b)
	if numberA == "" {
		return -1, true
	}

	wordsA, wordsB := strings.Replace(a, numberA, "", 1), strings.Replace(b, numberB, "", 1)
	if wordsA != wordsB {
		return 0, false
	}

	partsA, partsB := strings.Split(numberA, "."), strings.Split(numberB, ".")
	for i := range min(len(partsA), len(partsB)) {
		partA, errA := strconv.ParseInt(partsA[i], 10, 64)
		partB, errB := strconv.ParseInt(partsB[i], 10, 64)
		if errA != nil || errB != nil {
			return 0, false
		}
		if partA != partB {
			return cmp.Compare(partA, partB), true
		}
	}

	return cmp.Compare(len(partsA), len(partsB)), true
}
