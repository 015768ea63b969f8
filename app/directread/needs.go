package directread

import (
	"context"
	"slices"
	"strings"

	"alsbot/internal/machine/ownhost"
	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/printed"
)

var needsScript = nodescript.Load("host/needs.sh")

// Needs says what a plain host has of what alsbot needs. Without HasAnswered, only Output means something.
type Needs struct {
	HasAnswered, HasRoot, HasApt bool
	// HasUnattended is true if unattended-upgrades is on, and IsOwn if the host is the alsbot host.
	HasUnattended, IsOwn bool
	Output               string
}

// Needs asks a plain host.
func (r Reader) Needs(ctx context.Context, host string) (Needs, error) {
	out, _, err := r.Read(ctx, nil, model.Step{Node: host, Argv: needsScript.Command()})
	lines := printed.Lines(out)
	// A login script may have left a line unfinished.
	has := func(word string) bool {
		return slices.ContainsFunc(lines, func(line string) bool { return strings.HasSuffix(line, word) })
	}
	return Needs{HasAnswered: has("asked"), HasRoot: has("has-root"), HasApt: has("has-apt"), HasUnattended: has("has-unattended"),
		IsOwn: has("boot=" + ownhost.BootID()), Output: printed.Printable(string(out), 200)}, err
}
