package view_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/slack-go/slack"

	"alsbot/bot/phrase"
	"alsbot/bot/view"
	"alsbot/internal/health/daily"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/builtin"
	"alsbot/jobs/reply"
	"alsbot/sim/workspace"
)

// Every other message that people read: answers, notices, digests, the daily report.
func TestMessagesGolden(t *testing.T) {
	t.Parallel()
	failed := run(runs.Failed, func(r *runs.Run) { r.Started, r.Ended, r.Trouble = at(1), at(4), "kato ended with exit status 3" })
	table := [][]string{{"RUN", "STATE", "REQUESTED", "BY", "COMMAND"}, {"7q4k2m9xw1", "failed", "2026-11-23 03:00 UTC", "@ann", "patch install dea-memory-usage-reporting @prod"}}
	night := daily.Report{From: at(0).AddDate(0, 0, -1), To: at(0), Reads: 6,
		Slots: daily.Slots{Came: 2, Ran: 1, Missed: 1, Misses: []string{"nightly-backup"}}, Audit: "7:abc",
		Runs:     []report.Run{{ID: "7q4k2m9xw1", Text: "patch install @prod", By: "@ann", State: "failed", Why: "the disk is full"}},
		Coming:   []report.Event{{At: at(60), What: "nightly-backup: export cluster", Schedule: "nightly-backup", Command: "export cluster"}},
		Clusters: []daily.Day{{Cluster: report.Cluster{Name: "prod", Patches: &report.LastRead{Data: model.Data{Patches: &model.PatchCount{Urgent: 1}}}}, Roles: &model.RoleCount{Text: "All 15 roles are up."}}}}
	daily := run(runs.Succeeded, func(r *runs.Run) {
		v := night.Verdict()
		r.Text, r.Effect, r.Plan, r.Request = "daily", model.Read, nil, model.Request{Operation: "daily"}
		r.Verdict, r.Started, r.Ended, r.Next = &v, at(0), at(0).Add(4*time.Second), v.Next
	})
	for name, m := range map[string]view.Message{
		"answer":         answer(reply.Answer{Text: "Run `7q4k2m9xw1`: status @prod"}),
		"answer-refused": answer(reply.Answer{Bad: true, Text: "there is no command \"restore\". Did you mean import cluster?"}),
		"answer-list":    answerInAck(reply.Answer{Text: "The last runs, newest first. To see one, type `run ID`", Table: table, Pre: prose.Table(table)}),
		"notice":         render.EndNotice(failed, runs.AsOf(time.Now())),
		"follow-up":      render.FollowUp(failed, "router on 10.0.0.11 is FATAL"),
		"digest":         render.Digest([]runs.Run{failed, run(runs.Expired, nil)}),
		"daily":          render.Run(view.RunStatus{Run: daily}),
	} {
		text, blocks, plain := parts(m)
		golden(t, "message-"+name, text, blocks, plain)
	}
}

// A notice that comes late, for example after the store was restored, says when it was due.
func TestLateMentionsSayOfWhenTheyAre(t *testing.T) {
	t.Parallel()
	for _, by := range []runs.Principal{{Source: runs.FromSlack, ID: ann}, {Source: runs.FromSchedule, ID: "nightly"}} {
		r := run(runs.Succeeded, func(r *runs.Run) { r.By = by })
		_, blocks, _ := parts(render.EndNotice(r, runs.AsOf(time.Date(2026, 1, 2, 3, 4, 0, 0, time.UTC))))
		if raw, _ := json.Marshal(blocks); !regexp.MustCompile(`As of .*"fallback":"2026-01-02 03:04 UTC"`).Match(raw) {
			t.Errorf("%s", raw)
		}
	}
}

// The Home tab, and the modals in which people fill in forms or decide.
func TestViewsGolden(t *testing.T) {
	t.Parallel()
	waits := run(runs.Awaiting, nil)
	home := reply.Home{
		Waiting: []reply.Request{{Run: waits, Approval: runs.Approval{Run: waits.ID, Digest: waits.Digest, Expires: at(61)}, May: true}},
		Running: []runs.Run{run(runs.Running, func(r *runs.Run) { r.Started = at(1) }), run(runs.Queued, func(r *runs.Run) { r.ID = "b7q4k2m9xw" })},
		Coming: []report.Event{
			{At: at(60), What: "restart dea @prod", Run: "b7q4k2m9xw"},
			{At: at(90), Schedule: "nightly-backup", Skipped: "@prod is frozen until Mon 2026-11-23 08:00 UTC by @ann: `audit`", Resumes: at(1530)},
			{At: at(120), Schedule: "patch-check", Paused: true, Skipped: "paused by @ann"},
		},
		Clusters: []report.Cluster{{Name: "prod", Lost: []problem.Run{{ID: "a7q4k2m9xw"}}, Backup: &runs.Backup{At: at(0).Add(-5 * time.Hour)},
			Roles: &report.LastRead{At: at(0), Summary: "All 15 roles on 4 nodes are running"}}},
		Schedules: []reply.NextRun{{Name: "nightly-backup", Command: "export cluster", Next: at(90)}, {Name: "patch-check", Command: "patch status", Paused: true}},
		Mine:      []runs.Run{run(runs.Failed, func(r *runs.Run) { r.Ended = at(4) })},
		Roles:     map[string][]reply.Role{"prod": {reply.Operator}},
	}
	form := func(command string) slack.ModalViewRequest {
		req, _ := grammar.Parse(command, builtin.Operations) // what is missing is asked for
		return form(reply.Form{Request: req, Operations: builtin.Operations, Clusters: []string{"prod", "test"}, Several: true})
	}
	wipe := run(runs.Awaiting, func(r *runs.Run) {
		r.Text, r.Effect, r.Request = "import cluster /mnt/nas/b.tgz @prod", model.Destroy, model.Request{Operation: "import cluster", Args: []string{"/mnt/nas/b.tgz"}, Cluster: "prod"}
	})
	for name, v := range map[string]any{
		"home": homeTab(home), "form-restart": form("restart router @prod"), "form-import": form("import cluster /mnt/nas/b.tgz @prod"),
		"approve": decisionModal(wipe, true), "reject": decisionModal(waits, false),
	} {
		raw, err := json.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		for _, err := range workspace.ValidateView(raw) {
			t.Errorf("%s: Slack would refuse it: %v", name, err)
		}
		compare(t, "view-"+name, v)
	}
}

// If the Home tab leaves entries out, it says so.
func TestHomeIsNotTheWholeList(t *testing.T) {
	t.Parallel()
	h := reply.Home{Running: make([]runs.Run, 20), Schedules: make([]reply.NextRun, 20)}
	for i := range 20 {
		h.Running[i] = run(runs.Queued, func(r *runs.Run) { r.ID = strings.Repeat("a", i+1) })
		h.Schedules[i].Name = strings.Repeat("a", i+1)
		h.Coming = append(h.Coming, report.Event{Run: h.Running[i].ID}, report.Event{Schedule: h.Schedules[i].Name})
	}
	raw, err := json.Marshal(homeTab(h))
	for _, want := range []string{"and 12 more runs", "and 10 more schedules"} {
		if err != nil || !strings.Contains(string(raw), want) {
			t.Errorf("it doesn't say %q (%v)", want, err)
		}
	}
}

// After a change, the message doesn't report the state that roles had before the change.
func TestRolesDownBeforeARun(t *testing.T) {
	t.Parallel()
	for _, seen := range []bool{false, true} {
		r := run(runs.Succeeded, func(r *runs.Run) {
			r.Effect = model.Restart
			r.Plan.Findings = []model.Finding{{Level: model.Warn, Key: precheck.RolesDown, Text: "dea is STOPPED"}}
			r.Verdict = &model.Verdict{Outcome: model.Succeeded, Summary: "the affected role is running"}
			if seen {
				r.Verdict.Data.Roles = &model.RoleCount{}
			}
		})
		if _, _, plain := parts(render.Run(view.RunStatus{Run: r})); strings.Contains(plain, "STOPPED") == seen {
			t.Errorf("%t: %s", seen, plain)
		}
	}
}

// A list that doesn't fit says how much is missing. Otherwise the missing entries would seem not to exist.
func TestALongListSaysWhatItLacks(t *testing.T) {
	t.Parallel()
	rows := [][]string{{"CLUSTER", "CORE", "QUEUE", "LAST VERIFIED BACKUP"}}
	for i := range 90 {
		rows = append(rows, []string{fmt.Sprintf("@cluster-%02d", i), "10.0.0.10", strings.Repeat("run k3v9t2 (running) ", 8), "none known"})
	}
	_, blocks, _ := parts(answer(reply.Answer{Table: rows, Text: "The clusters."}))
	raw, err := json.Marshal(blocks)
	if err != nil {
		t.Fatal(err)
	}
	shown := strings.Count(string(raw), "@cluster-")
	if want := fmt.Sprintf("%d more row", 90-shown); !strings.Contains(string(raw), want) {
		t.Errorf("it shows %d clusters and doesn't say %q:\n…%s", shown, want, raw[len(raw)-300:])
	}
}

func TestCut(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("äöü 12345\n", 1000)
	got := phrase.Cut(long, 500)
	if n := utf8.RuneCountInString(got); n > 500 || n < 300 || !strings.Contains(got, "more lines") || !strings.HasPrefix(got, "äöü") {
		t.Errorf("%d code points: %q", n, got)
	}
	if phrase.Cut("short", 500) != "short" {
		t.Error("what fits is cut")
	}
	for _, p := range view.SplitOutput(long) {
		if utf8.RuneCountInString(p) > 3500 || strings.HasSuffix(p, "ä") {
			t.Errorf("a piece of %d code points", utf8.RuneCountInString(p))
		}
	}
}

func TestTheLinesOfConfigInARefusalKeepTheirBlanks(t *testing.T) {
	blocks, err := json.Marshal(answer(reply.Answer{Bad: true, Text: "Add these lines.\n    backup:\n      sources: []\nThen reload."}).Blocks)
	if err != nil || !regexp.MustCompile(`preformatted.*"    backup:\\n      sources: \[\]`).Match(blocks) {
		t.Errorf("got %s, %v", blocks, err)
	}
}
