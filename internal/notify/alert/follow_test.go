package alert

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/store"
)

// rig makes passes over the cluster @web. Its targets are mail and hook, which get all events, and pager, which gets only outages.
type rig struct {
	t   *testing.T
	st  store.Store
	cfg *config.Config
	now time.Time
	// rows and notices count what heard has returned before.
	rows    int
	notices map[uint64]bool
}

func newRig(t *testing.T) *rig {
	t.Helper()
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "alsbot.db"), store.Ballast(0))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = st.Close() })

	all := []string{string(runs.Failed), config.OnRolesDown, problem.EventProblem}
	cfg := &config.Config{
		Clusters: []config.Cluster{{Name: "web", Channel: "C0OPS"}},
		Notify: []config.Notify{
			{Name: "mail", URL: "smtp://localhost/?from=a@example.com&to=b@example.com", On: all},
			{Name: "hook", URL: "https://example.com/hook", On: all},
			{Name: "pager", URL: "https://example.com/pager", On: []string{config.OnRolesDown}},
		},
	}
	cfg.Access.Approver = []string{"S0LEADS"}
	cfg.Watch.Every = 5 * time.Minute
	return &rig{t: t, st: st, cfg: cfg, now: time.Date(2027, time.January, 11, 12, 0, 0, 0, time.UTC), notices: map[uint64]bool{}}
}

func (r *rig) update(write func(store.Tx) error) {
	r.t.Helper()
	if err := r.st.Update(r.t.Context(), write); err != nil {
		r.t.Fatal(err)
	}
}

// step is one pass, with what people and programs hear of it.
type step struct {
	after time.Duration
	// sees has what is wrong: "silent", "worker", "check", "drained", or a disk's percentage.
	sees string
	// mutes is a subject that is muted before the pass. A "!" after it means until it is solved.
	mutes      string
	isReported bool
	hears      []string
}

func factsOf(sees string) problem.Facts {
	f := problem.Facts{Cluster: "web", Hosts: []string{"web1", "web2"}, Roles: &model.RoleCount{}, Items: openitem.List{Cluster: "web", Hosts: true}}
	for what := range strings.FieldsSeq(sees) {
		switch what {
		case "silent":
			f.Roles = &model.RoleCount{Down: 1, Text: "web1 is unreachable."}
			f.CheckResults = append(f.CheckResults, machine.CheckResult{What: machine.Silent, Host: "web1"})
		case "check":
			f.Roles = &model.RoleCount{Down: 1, Text: "web1 fails its check."}
			f.CheckResults = append(f.CheckResults, machine.CheckResult{What: machine.FailedCheck, Host: "web1", Name: "shop"})
		case "worker":
			f.Items.Items = append(f.Items.Items, machine.ShownItem{Node: "web1", Kind: machine.FailedService,
				Subjects: []string{"worker"}})
		case "drained":
			f.Items.Items = append(f.Items.Items, machine.ShownItem{Node: "web1", Kind: machine.Drained, OfUndo: true})
		default:
			disk := machine.CheckResult{What: machine.FullDisk, Host: "web2", Name: "/фото", Again: true}
			_, _ = fmt.Sscan(what, &disk.Percent)
			f.CheckResults = append(f.CheckResults, disk)
		}
	}
	return f
}

func (r *rig) listOf(tx store.Tx, sees string) problem.List {
	f := factsOf(sees)
	f.Now = r.now

	var err error
	if f.AlertHistory, err = problem.ReadAlertHistory(tx, "web", r.now); err != nil {
		r.t.Error(err)
	}
	return problem.Find(f)
}

func (r *rig) pass(s step) {
	r.t.Helper()
	r.now = r.now.Add(max(s.after, r.cfg.Watch.Every))
	r.update(func(tx store.Tx) error {
		if subject, endsWhenSolved := strings.CutSuffix(s.mutes, "!"); subject != "" {
			m := problemstore.Mute{Until: r.now.AddDate(0, 0, 14), Kind: string(problem.HostDown), EndsWhenSolved: endsWhenSolved}
			if err := problemstore.PutMute(tx, "web", subject, m, r.now); err != nil {
				return err
			}
		}

		if _, err := Upgrade(tx, r.cfg, r.listOf(tx, s.sees)); err != nil {
			return err
		}
		check := &Check{IsRead: true, Confirms: func(problem.Problem) bool { return true },
			IsReported: func(problem.Problem) bool { return s.isReported }}
		return Follow(tx, Pass{Config: r.cfg, List: r.listOf(tx, s.sees), Check: check, Reminds: true})
	})
}

// heard returns a line for each new row of the outbox, and then one with the targets that have got a notice.
func (r *rig) heard() (lines []string) {
	var targets []string
	r.update(func(tx store.Tx) error {
		var rows []runs.Outgoing
		if err := runs.EachUnsent(tx, PostAlert, func(row runs.Outgoing) { rows = append(rows, row) }); err != nil {
			return err
		}
		for _, row := range rows[r.rows:] {
			m, err := MessageIn(row)
			if err != nil {
				return err
			}
			lines = append(lines, lineOf(m))
		}
		r.rows = len(rows)

		return runs.EachNotification(tx, "", func(n runs.Notification) bool {
			if !r.notices[n.Seq] {
				r.notices[n.Seq], targets = true, append(targets, n.To)
			}
			return true
		})
	})

	if slices.Sort(targets); len(targets) > 0 {
		lines = append(lines, "to "+strings.Join(targets, " "))
	}
	return lines
}

func lineOf(m Message) string {
	how := "reply"
	switch {
	case m.IsEdit:
		how = "edit"
	case len(m.Mention) > 0:
		how = "call"
	case m.Opens || m.IsLoud:
		how = "post"
	}

	line := how + " " + m.Icon + " " + m.Text
	if len(m.Steps) > 0 || m.Mute != "" {
		line += " []"
	}
	return line
}

func (r *rig) play(steps ...step) {
	r.t.Helper()
	for i, s := range steps {
		r.pass(s)
		if got := r.heard(); !slices.Equal(got, s.hears) {
			r.t.Errorf("step %d:\n got %q\nwant %q", i+1, got, s.hears)
		}
	}
}

const (
	everybody  = "to hook mail pager"
	notPager   = "to hook mail"
	callsHost  = "call ❌ @web: web1 is unreachable. []"
	postsDisk  = "post ⚠️ @web: the disk /фото on web2 is 96 % full. []"
	hasRoom    = "post ✅ Solved on @web: there is room again in /фото on web2."
	isSolved   = "edit ✅ Solved."
	isReplaced = "edit • A newer message took this over."
)

func recovered(after string) string {
	return "post ✅ @web has recovered after " + after + ": web1 came back."
}

func TestFollow(t *testing.T) {
	for name, steps := range map[string][]step{
		"an outage calls once, and its end takes the buttons away": {
			{sees: "silent", hears: []string{callsHost, everybody}},
			{sees: "silent"},
			{hears: []string{isSolved, recovered("10 min"), everybody}},
			{},
		},
		"a message follows its words": {
			{sees: "96", hears: []string{postsDisk, notPager}},
			{sees: "99", hears: []string{"edit ⚠️ @web: the disk /фото on web2 is 99 % full. []"}},
			{sees: "99"},
			{hears: []string{isSolved, hasRoom, notPager}},
		},
		"a check that fails for its own reason calls": {
			{sees: "worker", hears: []string{"call ❌ @web: worker failed on web1. []", everybody}},
			{sees: "worker check", hears: []string{"call ❌ @web: web1 fails its check. []", everybody}},
		},
		"the button's mute ends with its outage": {
			{sees: "silent", hears: []string{callsHost, everybody}},
			{sees: "silent", mutes: "web1!", hears: []string{"edit 🔇 Known until it is solved."}},
			{hears: []string{isSolved}},
			{sees: "silent", hears: []string{callsHost, everybody}},
		},
		"a typed time lasts": {
			{sees: "silent", hears: []string{callsHost, everybody}},
			{sees: "silent", mutes: "web1", hears: []string{"edit 🔇 Known until 25 Jan."}},
			{hears: []string{isSolved}},
			{sees: "silent"},
			{sees: "silent", after: 15 * 24 * time.Hour, hears: []string{callsHost, everybody}},
		},
		"a problem that outlasts its mute gets a new message": {
			{sees: "96", hears: []string{postsDisk, notPager}},
			{sees: "96", mutes: "web2:disk:/фото", hears: []string{"edit 🔇 Known until 25 Jan."}},
			{sees: "96", after: 15 * 24 * time.Hour, hears: []string{postsDisk, isReplaced, notPager}},
		},
		"a reminder takes the place of the first message": {
			{sees: "96", hears: []string{postsDisk, notPager}},
			{sees: "96", after: 24 * time.Hour,
				hears: []string{isReplaced, "post ⚠️ @web: the disk /фото on web2 is 96 % full, since 2027-01-11 12:05 UTC. []", notPager}},
			{hears: []string{isSolved, hasRoom, notPager}},
		},
		"what a run has reported reaches the target that doesn't hear of runs": {
			{sees: "worker", isReported: true, hears: []string{"to pager"}},
			{hears: []string{everybody}},
		},
		"an end names what is left, until that is over too": {
			{sees: "silent", hears: []string{callsHost, everybody}},
			{sees: "drained", hears: []string{isSolved,
				"post ⚠️ @web has recovered after 5 min: web1 came back. But web1 is still drained. []", everybody}},
			{sees: "drained"},
			{hears: []string{"edit ✅ @web has recovered after 5 min: web1 came back."}},
		},
	} {
		t.Run(name, func(t *testing.T) { newRig(t).play(steps...) })
	}
}

// The records are in the form in which 1.6.0 has stored them.
func TestAnUpgradeNeitherRepeatsNorLoses(t *testing.T) {
	const (
		outage = `{"id":"a1","thread":"a1","voice":"aloud","kind":"host-down","open":{"web1":0},"since":"2027-01-11T11:00:00Z",` +
			`"told":"2027-01-11T11:00:00Z","mailed":["mail"],"sent":["mail"],"over":"web1 came back"}`
		disk = `{"id":"a2","thread":"a2","voice":"aloud","kind":"disk-full","open":{"web2:disk:/":0},"since":"2027-01-11T11:00:00Z",` +
			`"told":"2027-01-11T11:00:00Z","mailed":["mail"],"sent":["mail","hook"],"over":"there is room again in /фото on web2"}`
		mute = `{"until":"2027-01-20T00:00:00Z","by":"@ann"}`
	)
	alerts, mutes := problemstore.AlertsBucket.Name, problemstore.MutesBucket.Name

	for name, tt := range map[string]struct {
		bucket, key, record string
		steps               []step
	}{
		"webhooks get the end of an outage": {alerts, "web/a1", outage, []step{
			{sees: "silent", hears: []string{"edit ❌ @web: web1 is unreachable. []"}},
			{hears: []string{isSolved, recovered("1 h 10 min"), everybody}},
		}},
		"an outage has ended during the upgrade": {alerts, "web/a1", outage, []step{
			{hears: []string{isSolved, recovered("1 h 5 min"), everybody}},
		}},
		"an alert gets its new subject": {alerts, "web/a2", disk, []step{
			{sees: "96", hears: []string{"edit ⚠️ @web: the disk /фото on web2 is 96 % full. []"}},
			{hears: []string{isSolved, hasRoom, notPager}},
		}},
		"so does a mute, also if its problem comes later": {mutes, "web/web2:disk:/", mute, []step{{}, {sees: "96"}, {sees: "99"}}},
		"the mute of a host lasts":                        {mutes, "web/web1", mute, []step{{sees: "silent"}, {}, {sees: "silent"}}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.update(func(tx store.Tx) error { return tx.Put(tt.bucket, tt.key, []byte(tt.record)) })
			r.play(tt.steps...)
		})
	}
}
