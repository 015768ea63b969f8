package als

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/als/kato"
)

// Data is what monitoring, and the watch over maintenance mode, use of a
// verdict. A field is set only if the run could read it.
type Data struct {
	Roles       *RoleCount  `json:"role_count,omitempty"`
	Patches     *PatchCount `json:"patch_count,omitempty"`
	Maintenance string      `json:"maintenance,omitempty"` // "on" or "off"
	Version     string      `json:"version,omitempty"`     // of kato
	Files       string      `json:"files,omitempty"`       // how many an archive holds
	// Night has the facts of a daily report.
	Night  json.RawMessage `json:"night,omitempty"`
	Unseen string          `json:"unseen,omitempty"` // why the last verified backup couldn't be seen
}

// RoleCount is how many roles do not run.
type RoleCount struct {
	Down int    `json:"down"`
	Text string `json:"text"` // which roles, in one sentence
	// Outage says, as a clause, what the owners of apps notice of those roles; "" if nothing.
	Outage string `json:"outage,omitempty"`
	// At is when alsbot began to read them; the zero time if an earlier version did.
	At time.Time `json:"at,omitzero"`
}

// PatchCount is how many patches are not installed.
type PatchCount struct {
	Waiting int `json:"waiting"`
	Urgent  int `json:"urgent"` // of these, the patches that are not Mild
	// Severities counts those of each severity. The severities that kato uses
	// are there even when no patch has them.
	Severities map[string]int `json:"severities"`
	Names      []string       `json:"names,omitempty"` // at most 100
	// Doubt says, as a clause, that kato's own count differs from its list; "" if it
	// doesn't.
	Doubt string    `json:"doubt,omitempty"`
	At    time.Time `json:"at,omitzero"` // as of RoleCount
}

// dated notes when alsbot began to read what was counted. A node can hold its answer back.
func (d *Data) dated(rs Results) {
	began := func(at *time.Time, steps ...stepID) {
		for _, id := range steps {
			if r, ok := rs.find(id, ""); ok {
				*at = r.Began
			}
		}
	}
	if d.Roles != nil {
		began(&d.Roles.At, probeRoles, probeRolesAfter)
	}
	if d.Patches != nil {
		began(&d.Patches.At, probePatches, probePatchesAfter)
	}
}

// UnknownSeverity is the severity of a patch for which kato tells none, or
// none that is a plain word. ALS 1.1 never tells one.
const UnknownSeverity = "unknown"

// Mild reports whether people may choose when, or whether, they install a
// patch of this severity. All else is urgent: what is unknown may be required.
func Mild(severity string) bool { return severity == "recommended" || severity == "optional" }

// namesMost is how many options Slack takes in a list.
const namesMost = 100

// countPatches counts the patches of a list that are not installed.
func countPatches(list kato.PatchList) *PatchCount {
	n := &PatchCount{Doubt: list.Mismatch(), Severities: map[string]int{"required": 0, "recommended": 0, "optional": 0, UnknownSeverity: 0}}
	for _, p := range list.Pending() {
		s := strings.ToLower(p.Severity)
		if s == "" || len(s) > 20 || strings.Trim(s, "abcdefghijklmnopqrstuvwxyz") != "" {
			s = UnknownSeverity
		}
		n.Waiting++
		if len(n.Names) < namesMost && checkValue("NAME", KindName, p.Name) == nil {
			n.Names = append(n.Names, p.Name)
		}
		n.Severities[s]++
		if !Mild(s) {
			n.Urgent++
		}
	}
	return n
}

// countRoles counts the roles of a status that do not run.
func countRoles(status kato.Status) *RoleCount {
	bad, roles := unhealthy(status)
	text := fmt.Sprintf("All %s on %s are running.", count(roles, "role"), count(len(status), "node"))
	switch {
	case len(bad) > 0:
		text = roleFindings(status, len(bad), roles)
	case roles == 1:
		text = "The only role is running."
	}
	return &RoleCount{Down: len(bad), Text: text, Outage: outageOf(status)}
}

// roleFindings says in one sentence which nodes cannot be reached, how many
// roles run, and which others do not.
func roleFindings(status kato.Status, down, all int) string {
	text := ""
	rest := kato.Status{}
	var away []string
	for _, node := range status.Nodes("") {
		roles := slices.Collect(maps.Values(status[node]))
		if len(roles) > 0 && !slices.ContainsFunc(roles, func(c kato.Condition) bool { return !c.Silent() }) {
			away = append(away, nodeWords(node))
			continue
		}
		rest[node] = status[node]
	}
	if len(away) > 0 {
		text = fmt.Sprintf("%d of %s %s unreachable (%s), ", len(away), count(len(status), "node"), be(len(away)), list(away))
	}
	text += fmt.Sprintf("%d of %s %s running", all-down, count(all, "role"), be(all-down))
	if bad, _ := unhealthy(rest); len(bad) > 0 {
		text += ": " + list(bad)
	}
	return text + "."
}

// UnmarshalJSON also reads what earlier versions stored: a flat object of
// strings, with down and roles, and waiting, urgent and severity-NAME.
func (d *Data) UnmarshalJSON(b []byte) error {
	type plain Data
	var flat map[string]any
	if err := json.Unmarshal(b, (*plain)(d)); err != nil {
		return fmt.Errorf("reading a verdict's data: %w", err)
	}
	if err := json.Unmarshal(b, &flat); err != nil {
		return fmt.Errorf("reading a verdict's data: %w", err)
	}
	number := func(key string) (int, bool) {
		s, _ := flat[key].(string)
		n, err := strconv.Atoi(s)
		return n, err == nil
	}
	if down, ok := number("down"); ok {
		d.Roles = &RoleCount{Down: down}
		d.Roles.Text, _ = flat["roles"].(string)
	}
	waiting, ok := number("waiting")
	if !ok {
		return nil
	}
	d.Patches = &PatchCount{Waiting: waiting, Severities: map[string]int{}}
	d.Patches.Urgent, _ = number("urgent")
	for key := range flat {
		if severity, ok := strings.CutPrefix(key, "severity-"); ok {
			d.Patches.Severities[severity], _ = number(key)
		}
	}
	return nil
}
