package view

import (
	"strings"
	"testing"

	"github.com/slack-go/slack"
)

// A time in a sentence is shown in the reader's zone, and the sentence stays as it was where Slack can't do that.
func TestTimesInSentencesAreTheReaders(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"No contact since 2026-11-23 03:00 UTC.":                         "No contact since <03:00>.",
		"It starts on Mon 2026-11-23 03:00:30 UTC":                       "It starts <03:00>",
		"From 2026-11-23 03:00 UTC, and ended at 2026-11-23 04:10 UTC.":  "From <03:00>, and ended <04:10>.",
		"The flag is `--at 2026-11-23 03:00 UTC`.":                       "The flag is --at 2026-11-23 03:00 UTC.",
		"kato said “failed at 2026-11-23 03:00 UTC”.":                    "kato said “failed at 2026-11-23 03:00 UTC”.",
		"At 2026-13-45 03:00 UTC, 0001-01-01 00:00 UTC or 03:00 in CET.": "At 2026-13-45 03:00 UTC, 0001-01-01 00:00 UTC or 03:00 in CET.",
	} {
		line, got := Renderer{}.newCard().text(text), ""
		for _, e := range line {
			switch e := e.(type) {
			case *slack.RichTextSectionDateElement:
				got += e.Timestamp.Time().UTC().Format("<15:04>")
			case *slack.RichTextSectionTextElement:
				got += e.Text
			}
		}
		if got != want {
			t.Errorf("%q is shown as %q, not %q", text, got, want)
		}
		if !strings.Contains(text, "`") && !strings.Contains(richTextToPlain([]slack.RichTextElement{slack.NewRichTextSection(line...)}), text) {
			t.Errorf("%q reads differently without Slack's dates", text)
		}
	}
}
