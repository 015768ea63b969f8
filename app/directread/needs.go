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

// Needs says which of alsbot's requirements a plain host meets. If HasAnswered is false, only Output means something.
type Needs struct {
	HasAnswered, HasRoot, HasApt, HasZstd bool
	// HasUnattended is true if unattended-upgrades is on, and IsOwn if the host is the alsbot host.
	HasUnattended, IsOwn bool
	Output               string
}

// Needs runs a script on a plain host, to find out whether it meets alsbot's requirements, such as apt and root rights. The script prints a
// word for each fact. If the host's boot ID is that of this machine, the host is the one that runs alsbot. Output is set with an error too.
func (r Reader) Needs(ctx context.Context, host string) (Needs, error) {
	out, _, err := r.Read(ctx, nil, model.Step{Node: host, Argv: needsScript.Command()})

	// A login script may have left a line unfinished, so a word only has to end a line.
	lines := printed.Lines(out)
	hasPrinted := func(word string) bool {
		return slices.ContainsFunc(lines, func(line string) bool { return strings.HasSuffix(line, word) })
	}

	return Needs{
		HasAnswered:   hasPrinted("asked"),
		HasRoot:       hasPrinted("has-root"),
		HasApt:        hasPrinted("has-apt"),
		HasZstd:       hasPrinted("has-zstd"),
		HasUnattended: hasPrinted("has-unattended"),
		IsOwn:         hasPrinted("boot=" + ownhost.BootID()),
		Output:        printed.Printable(string(out), 200),
	}, err
}
