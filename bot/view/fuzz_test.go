package view_test

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/slack-go/slack"

	"alsbot/bot/bottest"
	"alsbot/bot/view"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/sim/workspace"
)

var hostile = []string{
	"<!channel> <@U1> <#C1> <https://evil|ok> <mailto:a@b>", "```\n*bold* `code`", "&lt;!here&gt; &amp;",
	"\x1b[2J\x1b]0;x\x07\u202e\u200b\x00\r\n", "\xff\xfe\x80", "<<<<!!!!@@@@", strings.Repeat("<@", 300), "password=x\n-----BEGIN PRIVATE KEY-----",
}

var live = regexp.MustCompile(`<[!@#A-Za-z]`)

// checkInert fails if a message could mention, link or steer a terminal.
func checkInert(t *testing.T, in string, blocks any, texts ...string) {
	t.Helper()
	raw, err := json.Marshal(blocks)
	if err != nil {
		t.Fatal(err)
	}
	for _, err := range workspace.Validate(raw) {
		t.Errorf("%q: Slack would refuse it: %v", in, err)
	}
	var all any
	if err := json.Unmarshal(raw, &all); err != nil {
		t.Fatal(err)
	}
	walk(all, func(s string) { texts = append(texts, s) })
	for _, s := range texts {
		if live.MatchString(s) {
			t.Errorf("%q: a mention or link in %q", in, s)
		}
		for _, r := range s {
			if r != '\n' && (unicode.IsControl(r) || unicode.Is(unicode.Cf, r)) || r == utf8.RuneError && !strings.ContainsRune(in, r) {
				t.Errorf("%q: %U in %q", in, r, s)
			}
		}
	}
}

func walk(v any, see func(string)) {
	switch v := v.(type) {
	case string:
		see(v)
	case []any:
		for _, v := range v {
			walk(v, see)
		}
	case map[string]any:
		for _, v := range v {
			walk(v, see)
		}
	}
}

func FuzzMessagesAreInert(f *testing.F) {
	for _, s := range hostile {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		r := bottest.NewRun("r1", runs.Running, prod)
		r.Text, r.Request.Reason, r.Request.Operation, r.Remark, r.Trouble, r.Changed = s, s, s, s, s, s
		r.Next = model.Advice{Text: s, Commands: []string{s, s}, Offers: []string{s, s}}
		r.Verdict = &model.Verdict{Summary: s, Report: s, Next: r.Next}
		r.Plan = &model.Plan{
			Steps: []model.Step{{Name: s, Node: s, Argv: []string{s, s}}}, Facts: []model.Fact{{Name: s, Value: s}}, Notes: []string{s},
			Findings: []model.Finding{{Level: model.Stop, Text: s, Fix: model.Advice{Text: s}}},
		}
		r.Cluster.Name, r.Request.Cluster = s, s
		text, blocks, plain := parts(render.Run(view.RunStatus{Run: r, Tail: []byte(s)}))
		checkInert(t, s, blocks, text, plain)
		r.State = runs.Succeeded // A run that has ended has buttons.
		text, blocks, plain = parts(render.Run(view.RunStatus{Run: r}))
		checkInert(t, s, blocks, text, plain)
		text, blocks, plain = parts(render.Approval(r, runs.Approval{Run: "r1", Cluster: s, Digest: "d", State: runs.ApprovalWaiting, Why: s}))
		checkInert(t, s, blocks, text, plain)
		text, blocks, plain = parts(answer(reply.Answer{Text: s, Pre: s}))
		checkInert(t, s, blocks, text, plain)
		if clean := render.Cleaner.Text(s); strings.Trim(clean, "\n") != "" {
			checkInert(t, s, []slack.Block{view.Preformatted(clean)}, view.Escape(clean))
		}
	})
}
