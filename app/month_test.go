package app_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"testing"
	"time"

	"alsbot/internal/backup/copies/s3test"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

const (
	monthRecipient = "age1lvyvwawkr0mcnnnncaghunadrqkmuf9e6507x9y920xxpp866cnql7dp2z"
	monthIdentity  = "AGE-SECRET-KEY-1N9JEPW6DWJ0ZQUDX63F5A03GX8QUW7PXDE39N8UYF82VZ9PC8UFS3M7XA9"
)

// A month of backups, each three days apart, encrypted, on this host and in S3: retention keeps what its rules say. Then the cluster
// and this host's copies are gone, and the data comes back on another cluster, from S3 alone.
func TestAMonthOfBackups(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	s3, copies := s3test.StartForBubble(t).Config, t.TempDir()
	config := bubble.Config{
		Backup: fmt.Sprintf(`fetch: [%q, "s3://als/prod"], keep: {daily: 3, weekly: 2, monthly: 1}, age_recipients: [%s], age_identity: %s`,
			copies, monthRecipient, monthIdentity),
		More: fmt.Sprintf("s3: {endpoint: %q, region: %s, path_style: true, access_key: %s, secret_key: %s}",
			s3.Endpoint, s3.Region, s3.AccessKey.Reveal(), s3.SecretKey.Reveal()),
	}
	bubble.Test(t, bubble.Options{Config: config, Fresh: true}, func(t *testing.T, b *bubble.Bubble) {
		c := talk{b, t}
		var last string
		for range 10 {
			last = c.succeeds("export cluster @prod")
			c.Sleep(36 * time.Hour) // Retention of copies catches up after a stop only while alsbot runs.
			c.away(36 * time.Hour)
		}
		c.seeNone("no answer from", scene.Prod)
		listed := c.Run(c.shows("backups --all @prod", "kept: the last verified")).Verdict.Summary
		if !regexp.MustCompile(`\b[3-7] archives of @prod`).MatchString(listed) {
			t.Errorf("after a month, the list says: %s", listed)
		}
		c.shows("backups verify "+last+" --copy s3 @prod", "Intact: .*s3://als/prod/")

		for ip := range c.Nodes.Addresses() {
			c.must(c.Nodes.Die(ip))
		}
		c.must(os.RemoveAll(copies))
		c.must(os.Mkdir(copies, 0o700))
		c.importIntoFresh(last)
		c.VerifyAudit()
	})
}

// importIntoFresh sets @fresh up, imports an archive there, and checks that the applications have arrived.
func (c talk) importIntoFresh(archive string) {
	c.must(c.Fresh.Update(func(s *node.State) {
		s.Data.FirstUser = true
		s.Config["cloud_controller_ng"].(map[string]any)["admins"] = []any{"admin@example.com"}
	}))
	c.must(c.Fresh.SetRole("10.0.1.11", "rabbit", "RUNNING"))
	id := c.shows("import cluster "+archive+" @fresh", "Waiting for approval")
	c.Sleep(10 * time.Second)
	c.Press(scene.Bob, "Approve", id)
	if _, asked := c.Slack.Modal(scene.Bob); asked {
		_, err := c.Slack.Submit(c.t.Context(), scene.Bob, map[string][]string{"name": {"fresh"}})
		c.must(err)
	}
	c.Ended(id, runs.Succeeded)
	state, err := c.Fresh.State()
	if c.must(err); !slices.Equal(state.Data.Apps, []string{"env", "shop", "wiki"}) {
		c.t.Errorf("@fresh holds %q", state.Data.Apps)
	}
}
