package standing

import (
	"fmt"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/store"
)

// adoptAll marks a cluster's backups as `alsbot recover` does.
func (m team) adoptAll(cluster string) {
	m.UpdateStore(func(tx store.Tx) error {
		return runs.UpdateBackups(tx, cluster, func(b runs.Backup) (runs.Backup, bool) {
			b.AdoptedFrom, b.AdoptedAt = "/mnt/copies", time.Now()
			return b, true
		})
	})
	m.Start()
}

func TestAProcedureLoadsAnAdoptedFileOnlyWithApproval(t *testing.T) {
	dir := t.TempDir()
	produce := fmt.Sprintf(`{name: dump, run: [sh, -c, 'echo rows >"$1"', sh, "%[1]s/{RUN}.sql"], produces: "%[1]s/{RUN}.sql"}`, dir)
	config := site(1, "", `
  - {name: refresh, cluster: web, cron: "0 3 * * *", command: swap latest}`)
	config.More = `procedures:
  - {name: save, summary: s, effect: change, verify: [{name: v, run: ["true"]}], steps: [` + produce + `]}
  - {name: swap, summary: s, effect: change, verify: [{name: v, run: ["true"]}], params: [{name: DUMP, kind: backup, files: "*.sql"}],
     steps: [` + produce + `, {name: load, run: [cat, "{DUMP}"]}]}`
	play(t, config, func(m team) {
		m.do("save", runs.Succeeded)
		m.do("swap latest", runs.Succeeded)
		m.adoptAll("web")
		m.Sleep(day)
		m.See("adopted from /mnt/copies.*No schedule loads such a file")
		m.do("swap latest", runs.Awaiting)
	})
}

func TestARehearsalOfAnAdoptedExportNeedsApproval(t *testing.T) {
	t.Parallel()
	config := bubble.Config{More: "    scratch: true"}
	bubble.Test(t, bubble.Options{Fresh: true, Config: config}, func(t *testing.T, b *bubble.Bubble) {
		m := team{b, t}
		m.must(b.Fresh.Update(func(s *node.State) {
			s.Data.FirstUser = true
			s.Config["cloud_controller_ng"].(map[string]any)["admins"] = []any{"admin@example.com"}
		}))
		m.do("export cluster @prod", runs.Succeeded)
		m.adoptAll("prod")
		r := m.do("backups rehearse latest --from prod @fresh", runs.Awaiting)
		m.matches(r.Plan.Findings[0].Text, "was adopted from /mnt/copies")
	})
}
