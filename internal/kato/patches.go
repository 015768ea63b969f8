package kato

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/text/printed"
)

// Patch is one patch as `kato patch status` lists it.
type Patch struct {
	Name        string
	Description string
	ID          int    // ID is 0 if kato doesn't print it.
	Severity    string // Severity is "" if kato doesn't print it.
	Roles       []string
	// Nodes is true if kato says on which nodes the patch is. InstalledOn and MissingOn are set only then.
	Nodes       bool
	InstalledOn []string
	MissingOn   []string
}

// Pending reports whether any node still needs the patch. If kato doesn't name nodes, a listed patch is pending.
func (p Patch) Pending() bool { return !p.Nodes || len(p.MissingOn) > 0 }

// PendingOn reports whether one node still needs the patch.
func (p Patch) PendingOn(ip string) bool { return !p.Nodes || slices.Contains(p.MissingOn, ip) }

// PatchList is the answer of `kato patch status`.
type PatchList struct {
	Patches []Patch
	Count   int // kato's own count; -1 if it prints none
}

// Pending returns the patches that some node still needs.
func (l PatchList) Pending() []Patch {
	var pending []Patch
	for _, p := range l.Patches {
		if p.Pending() {
			pending = append(pending, p)
		}
	}
	return pending
}

// Find returns the patch with this name.
func (l PatchList) Find(name string) (Patch, bool) {
	for _, p := range l.Patches {
		if p.Name == name {
			return p, true
		}
	}
	return Patch{}, false
}

// Mismatch returns a clause if the number of patches that kato prints differs from the patches that it lists, and otherwise "".
// Some versions count wrongly, so alsbot relies on the list.
func (l PatchList) Mismatch() string {
	if l.Count < 0 { // kato printed no count.
		return ""
	}

	// kato may count either the pending patches or all that it lists.
	pending := len(l.Pending())
	if l.Count == pending || l.Count == len(l.Patches) {
		return ""
	}
	return fmt.Sprintf("kato counts %d updates but lists %d", l.Count, pending)
}

// patchListName is what errors call the output of `kato patch status`.
const patchListName = "the list of patches"

// ReadPatches reads the output of `kato patch status` in all known forms: the two of Stackato 3.0 and ALS 1.0, that of Stackato 3.4
// with IDs and nodes, and JSON. Any other output is an error, and never means "no patches".
func ReadPatches(out []byte) (PatchList, error) {
	list, err := parsePatchList(out)
	if err != nil {
		return list, err
	}

	for _, patch := range list.Patches {
		if !patch.isComplete() {
			return list, fmt.Errorf("%s is incomplete: alsbot can't read the entry of %s", patchListName,
				printed.QuotedName(patch.Name, 64))
		}
	}
	return list, nil
}

// parsePatchList parses a list of patches from JSON or from text, without checking its entries. With an error, it returns the part
// that it could read.
func parsePatchList(out []byte) (PatchList, error) {
	list := PatchList{Count: -1}
	if text, isJSON := asJSON(out); isJSON {
		patches, ok := patchesFromJSON(text)
		if !ok {
			return list, unreadable(out, patchListName)
		}
		list.Patches = patches
		return list, nil
	}

	parser := patchText{list: &list}
	if err := readLines(out, patchListName, parser.readLine); err != nil {
		return list, err
	}

	// A text without patches is believed only if kato says that none waits, which sets Count to 0.
	if len(list.Patches) == 0 && list.Count != 0 {
		return list, unreadable(out, patchListName)
	}
	return list, nil
}

// isComplete reports whether a patch's entry in kato's list has a valid name, roles and nodes.
// alsbot needs them to decide what to restart, and whether an installation worked.
func (p Patch) isComplete() bool {
	hasRoles := p.Roles != nil && allRoleNames(p.Roles)
	// A kato that prints IDs prints the nodes too. Nodes is true if the entry says on which nodes the patch is.
	lacksNodes := p.ID != 0 && !p.Nodes
	if !NamePattern.MatchString(p.Name) || !hasRoles || lacksNodes {
		return false
	}

	for _, node := range slices.Concat(p.InstalledOn, p.MissingOn) {
		if !IsIP(node) {
			return false
		}
	}
	return true
}

var (
	patchHead  = regexp.MustCompile(`^ +([A-Za-z0-9][A-Za-z0-9._-]*):(?: +(.*))?$`) // a patch may have no description
	patchTitle = regexp.MustCompile(`^ *Known updates(?: for .*)?:$`)
	patchCount = regexp.MustCompile(`(?i)^ *(\d+|no) updates? (?:are |is )?available(?: to be installed)?(?: for .*)?\.?$`)
)

// noPatches matches the usual sentences which say that nothing waits. No sample shows kato's own sentence.
var noPatches = regexp.MustCompile(`(?i)^ *(` +
	`(there (are|is) )?(no|0) (new |pending |further |more |known )?(updates?|patch(es)?)( (are|is|were))?` +
	`( (available|pending|found|needed|required))?( to (be )?(install|apply|applied|installed))?( for [\w .]+)?|` +
	`((your|this|the) )?((system|cluster|node|everything|stackato|kato) )?(is )?(already )?up[ -]to[ -]date|` +
	`all (known )?(updates|patches) (are|have been) (already )?(installed|applied)|nothing to (install|update|patch))[.!]? *$`)

// patchText reads the text of `kato patch status`, line by line.
type patchText struct {
	list  *PatchList
	depth int // depth is the indentation of the last patch's name.
}

// readLine reads one line of `kato patch status`: the count, the title, a patch's name, or a detail below a name.
// It reports whether it understood the line.
func (t *patchText) readLine(line string) bool {
	list := t.list
	if noPatches.MatchString(line) {
		list.Count = 0
		return true
	}
	if m := patchCount.FindStringSubmatch(line); m != nil {
		// The word "no" is not a number, and gives 0.
		list.Count, _ = strconv.Atoi(m[1])
		return true
	}

	depth := indentation(line)
	if len(list.Patches) > 0 {
		last := &list.Patches[len(list.Patches)-1]
		key, value, hasKey := strings.Cut(strings.TrimSpace(line), ":")
		if last.setDetail(key, strings.TrimSpace(value)) {
			return true
		}
		// Another kato may print further details of a patch, such as its date.
		if depth > t.depth {
			return hasKey && !alarmingWord.MatchString(line)
		}
	}

	if m := patchHead.FindStringSubmatch(line); m != nil {
		list.Patches = append(list.Patches, Patch{Name: m[1], Description: printed.Printable(m[2], 300)})
		t.depth = depth
		return true
	}
	return patchTitle.MatchString(line)
}

// indentation returns the number of blanks at the start of a line.
func indentation(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }

// setDetail sets the field of a patch for a line "KEY: VALUE" below its name. It returns false if the key is unknown.
func (p *Patch) setDetail(key, value string) bool {
	switch strings.ToLower(key) {
	case "severity":
		p.Severity = printed.Printable(value, 40)
	case "roles affected", "role affected":
		p.Roles = namesIn(value)
	case "patch id":
		p.ID, _ = strconv.Atoi(value)
	case "installed on":
		p.InstalledOn = namesIn(value)
	case "to be installed on":
		p.MissingOn = namesIn(value)
		p.Nodes = true
	default:
		return false
	}

	return true
}

// names is a list of names, which kato's JSON has either as an array or as one text with commas.
type names []string

var comma = regexp.MustCompile(`\s*,\s*`)

// namesIn splits a text at its commas. For "none", it returns a list that is empty, but not nil.
func namesIn(text string) names {
	if strings.EqualFold(text, "none") {
		return names{}
	}
	return comma.Split(text, -1)
}

// UnmarshalJSON implements json.Unmarshaler.
func (n *names) UnmarshalJSON(b []byte) error {
	var text string
	if json.Unmarshal(b, &text) == nil {
		*n = namesIn(text)
		return nil
	}
	return json.Unmarshal(b, (*[]string)(n))
}

// patchesFromJSON reads an array of patches, or an object whose only member is that array, named "patches" or "updates".
// It returns false for any other JSON.
func patchesFromJSON(text []byte) ([]Patch, bool) {
	var object map[string]json.RawMessage
	if json.Unmarshal(text, &object) == nil {
		text = object["patches"]
		if text == nil {
			text = object["updates"]
		}
	}

	var entries []struct {
		ID                    int
		Name                  string
		Description, Severity string
		Roles                 names
		Affected              names `json:"roles_affected"`
		InstalledOn           names `json:"installed_on"`
		MissingOn             names `json:"to_be_installed_on"`
	}
	if len(object) > 1 || json.Unmarshal(text, &entries) != nil {
		return nil, false
	}

	var patches []Patch
	for _, p := range entries {
		patches = append(patches, Patch{
			Name:        p.Name,
			Description: printed.Printable(p.Description, 300),
			ID:          p.ID,
			Severity:    printed.Printable(p.Severity, 40),
			Roles:       append(p.Roles, p.Affected...),
			Nodes:       p.MissingOn != nil,
			InstalledOn: p.InstalledOn,
			MissingOn:   p.MissingOn,
		})
	}

	return patches, true
}
