package als

import (
	"slices"
	"strings"
)

// Request is a parsed command.
type Request struct {
	Operation string              `json:"operation"`
	Args      []string            `json:"args,omitempty"`
	Flags     map[string][]string `json:"flags,omitempty"`  // a flag without a value has one ""
	Reason    string              `json:"reason,omitempty"` // --reason
	Cluster   string              `json:"cluster,omitempty"`
	// Dry is true for `plan COMMAND…`: the checks run, the steps do not.
	Dry bool `json:"dry,omitempty"`
	// Definition is that of the operation when the request was made. By another one
	// the same words may do something else.
	Definition string `json:"definition,omitempty"`
}

// Has reports whether a flag was given.
func (r Request) Has(flag string) bool { _, ok := r.Flags[flag]; return ok }

// Flag returns the last value of a flag, or "".
func (r Request) Flag(flag string) string {
	v := r.Flags[flag]
	if len(v) == 0 {
		return ""
	}
	return v[len(v)-1]
}

// Arg returns the i-th argument, or "".
func (r Request) Arg(i int) string {
	if i >= len(r.Args) {
		return ""
	}
	return r.Args[i]
}

// Command returns a request in normalised words. Parse reads them back to the
// same request.
func Command(r Request) string {
	var b strings.Builder
	if r.Dry {
		b.WriteString("plan ")
	}
	b.WriteString(r.Operation)
	for _, a := range r.Args {
		b.WriteString(" " + quote(a))
	}
	var names []string
	for name := range r.Flags {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		for _, v := range r.Flags[name] {
			b.WriteString(" --" + name)
			if v != "" {
				b.WriteString(" " + quote(v))
			}
		}
	}
	if r.Reason != "" {
		b.WriteString(" --" + flagReason + " " + quoted(r.Reason))
	}
	if r.Cluster != "" {
		b.WriteString(" @" + r.Cluster)
	}
	return b.String()
}

// quoted is like quote, but always adds quotes.
func quoted(s string) string {
	if q := quote(s); q != s {
		return q
	}
	return `"` + s + `"`
}
