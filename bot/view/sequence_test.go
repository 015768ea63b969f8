package view

import (
	"fmt"
	"regexp"
	"testing"
	"unicode/utf8"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

func TestASequenceOfFiftyClustersFitsOnAPhone(t *testing.T) {
	r := runs.Run{ID: "k3v9t2m4qd", Request: model.Request{Operation: "patch install", Group: "all"}, Effect: model.Restart, State: runs.Running}
	for i := range 50 {
		m := runs.Member{Cluster: fmt.Sprintf("region-%02d", i)}
		switch {
		case i < 25:
			m.Run, m.State, m.Began, m.Warned = "done", runs.Succeeded, true, i%5 == 0
		case i == 25:
			m.Run, m.State, m.Note = "open", runs.Queued, "waiting for its window"
		}
		r.Members = append(r.Members, m)
	}
	text := Renderer{}.Run(RunStatus{Run: r}).allText()
	want := `(?s)Now at @region-25, 26 of 50.*✅ 20 clusters.*: done\n⚠️ [^\n]*@region-20: done, with warnings\n` +
		`🕒 @region-25: waiting for its window\n• 24 clusters.*: untouched`
	if !regexp.MustCompile(want).MatchString(text) || utf8.RuneCountInString(text) > 600 {
		t.Errorf("the message reads:\n%s", text)
	}
}
