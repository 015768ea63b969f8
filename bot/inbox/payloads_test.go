package inbox

import (
	"strings"
	"testing"
)

func FuzzPayloads(f *testing.F) {
	for _, s := range []string{
		commandBody,
		`{"team_id":"T1","user_id":"U1","command":"/als","text":"a &lt;b&gt;","trigger_id":"1"}`,
		`{"type":"block_actions","trigger_id":"1","user":{"id":"U1"},"actions":[{"action_id":"approve","value":"r1 0123"}]}`,
		`{"type":"view_submission","user":{"id":"U1"},"view":{"id":"V1","callback_id":"reject","private_metadata":"r1 0123 C1","state":{"values":{"why":{"why":{"value":"x"}}}}}}`,
		`{"type":"event_callback","event":{"type":"app_mention","user":"U1","channel":"C1","ts":"1.1","text":"<@U0ALSBOT> status <@U2|x>"}}`,
		`{"type":"url_verification","challenge":"x"}`, `{"user":[]}`, `[`, strings.Repeat(`{"a":`, 2000), "a=%zz&b", "",
	} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		form, err := parseHTTPCommand(raw, "spare")
		checkComplete(t, form, err)
		cmd, err := parseSocketCommand(raw, "spare")
		checkComplete(t, cmd, err)
		press, err := parseInteraction(raw, "spare")
		checkComplete(t, press, err)
		mention, _, err := parseEvent(raw)
		checkComplete(t, mention, err)
	})
}

// checkComplete fails if a delivery that would have an effect doesn't say who
// sent it.
func checkComplete(t *testing.T, d Delivery, err error) {
	t.Helper()
	if err != nil && d.Kind != KindIgnored {
		t.Errorf("an error and an effect: %+v", d)
	}
	if d.Kind != KindIgnored && (d.User == "" || d.Key() == "") {
		t.Errorf("an effect without author or key: %+v", d)
	}
}

func TestUnescape(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		"status <@U123|prod>":               "status <@U123|prod>", // People may see this user as @staging.
		"status <@U123>":                    "status <@U123>",
		"in <#C1|ops>":                      "in #ops",
		"<https://als.example|als.example>": "als.example",
		"<https://als.example/a?b=1&amp;c>": "https://als.example/a?b=1&c",
		"<mailto:a@b.c|a@b.c>":              "a@b.c",
		"<!here> <!subteam^S1|@ops>":        "@here @ops",
		"a &lt;b&gt; &amp;amp;":             "a <b> &amp;",
		" x ":                               "x",
	} {
		if got := unescape(in); got != want {
			t.Errorf("%q: %q, not %q", in, got, want)
		}
	}
}

// Slack also delivers alsbot's own direct messages. Answering them would start an endless loop.
func TestOnlyDirectMessagesOfPeopleAreRead(t *testing.T) {
	t.Parallel()
	for fields, read := range map[string]bool{
		`"channel_type":"im"`:                             true,
		`"channel_type":"im","bot_id":"B0ALSBOT"`:         false,
		`"channel_type":"im","subtype":"message_changed"`: false,
		`"channel_type":"channel"`:                        false,
	} {
		event := `{"type":"event_callback","event":{"type":"message","user":"U1","channel":"D1","ts":"1.2","text":"hi",` + fields + `}}`
		if got, _, err := parseEvent([]byte(event)); err != nil || (got.Kind != KindIgnored) != read {
			t.Errorf("%s: %+v, %v", fields, got, err)
		}
	}
}
