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
	ID          int    // 0 if kato does not tell
	Severity    string // "" if kato does not tell
	Roles       []string
	// Nodes is true if kato tells on which nodes the patch is. InstalledOn and
	// MissingOn are set only then.
	Nodes       bool
	InstalledOn []string
	MissingOn   []string
}

// Pending reports whether any node still needs the patch. If kato does not
// tell nodes, a listed patch is pending.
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
	var out []Patch
	for _, p := range l.Patches {
		if p.Pending() {
			out = append(out, p)
		}
	}
	return out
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

// Mismatch says that kato's count differs from its list, or returns "". Some
// versions count wrongly, so alsbot relies on the list.
func (l PatchList) Mismatch() string {
	// Count is negative if kato printed none. kato may count either the pending patches or all that it lists.
	if n := len(l.Pending()); l.Count >= 0 && l.Count != n && l.Count != len(l.Patches) {
		return fmt.Sprintf("kato counts %d updates but lists %d", l.Count, n)
	}
	return ""
}

// ReadPatches reads the output of `kato patch status` in all known forms: the
// two of Stackato 3.0 and ALS 1.0, that of Stackato 3.4 with IDs and nodes,
// and JSON. Any other output is an error, never "no patches".
func ReadPatches(out []byte) (PatchList, error) {
	const what = "the list of patches"
	list := PatchList{Count: -1}
	var err error
	if text, is := isJSON(out); is {
		list.Patches, is = patchesFromJSON(text)
		if !is {
			err = unreadable(out, what)
		}
	} else {
		text := patchText{list: &list}
		err = readLines(out, what, text.line)
		// A text without patches is believed only if kato says that none waits, which sets Count to 0.
		if err == nil && list.Count != 0 && len(list.Patches) == 0 {
			err = unreadable(out, what)
		}
	}

	for _, p := range list.Patches {
		if err == nil && !p.complete() {
			err = fmt.Errorf("%s is incomplete: alsbot can't read the entry of %s", what, printed.QuotedName(p.Name, 64))
		}
	}

	return list, err
}

// complete reports whether a patch has what restarts and verdicts depend on. If kato tells IDs, it tells the nodes too.
func (p Patch) complete() bool {
	badRole := func(r string) bool { return !RolePattern.MatchString(r) }
	badNode := func(n string) bool { return !IsIP(n) }
	return NamePattern.MatchString(p.Name) && p.Roles != nil && (p.ID == 0 || p.Nodes) &&
		!slices.ContainsFunc(p.Roles, badRole) && !slices.ContainsFunc(slices.Concat(p.InstalledOn, p.MissingOn), badNode)
}

var (
	patchHead  = regexp.MustCompile(`^ +([A-Za-z0-9][A-Za-z0-9._-]*):(?: +(.*))?$`) // a patch may have no description
	patchTitle = regexp.MustCompile(`^ *Known updates(?: for .*)?:$`)
	patchCount = regexp.MustCompile(`(?i)^ *(\d+|no) updates? (?:are |is )?available(?: to be installed)?(?: for .*)?\.?$`)
)

// noPatches matches the usual ways to say that nothing waits. No sample shows kato's own.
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

// line reads the count, a patch's name, or what is below the name.
func (t *patchText) line(line string) bool {
	list := t.list
	depth := len(line) - len(strings.TrimLeft(line, " "))
	if noPatches.MatchString(line) {
		list.Count = 0
		return true
	}

	if m := patchCount.FindStringSubmatch(line); m != nil {
		// The word "no" is not a number, and gives 0.
		list.Count, _ = strconv.Atoi(m[1])
		return true
	}

	key, value, keyed := strings.Cut(strings.TrimSpace(line), ":")
	if n := len(list.Patches); n > 0 && list.Patches[n-1].set(key, strings.TrimSpace(value)) {
		return true
	}
	if len(list.Patches) > 0 && depth > t.depth { // Another kato may tell more of a patch, such as its date.
		return keyed && !alarming.MatchString(line)
	}

	m := patchHead.FindStringSubmatch(line)
	if m != nil {
		list.Patches = append(list.Patches, Patch{Name: m[1], Description: printed.Printable(m[2], 300)})
		t.depth = depth
	}

	return m != nil || patchTitle.MatchString(line)
}

// set reads what is below a patch's name. It returns false if the key is none of a patch's.
func (p *Patch) set(key, value string) bool {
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

// patchesFromJSON reads an array of patches, or an object with nothing but one.
func patchesFromJSON(text []byte) ([]Patch, bool) {
	var wrap map[string]json.RawMessage
	if json.Unmarshal(text, &wrap) == nil {
		text = wrap["patches"]
		if text == nil {
			text = wrap["updates"]
		}
	}

	var all []struct {
		ID                    int
		Name                  string
		Description, Severity string
		Roles                 names
		Affected              names `json:"roles_affected"`
		InstalledOn           names `json:"installed_on"`
		MissingOn             names `json:"to_be_installed_on"`
	}
	if len(wrap) > 1 || json.Unmarshal(text, &all) != nil {
		return nil, false
	}

	var out []Patch
	for _, p := range all {
		out = append(out, Patch{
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

	return out, true
}
