package bubble

import (
	"context"
	"strings"

	"alsbot/app"
)

// Check returns what `alsbot check` prints about the present config, without --connect.
func (b *Bubble) Check(ctx context.Context) string {
	cfg, err := b.load(b.config)
	b.must(err)
	var out strings.Builder
	app.Check(ctx, cfg, false, app.PrintChecks(&out))
	return out.String()
}
