package als_test

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/kernel"
)

// checkAdvice fails unless an advice's commands are exactly what its text has
// in back-ticks, in that order.
func checkAdvice(t *testing.T, a kernel.Advice) {
	t.Helper()
	var quoted []string
	for i, piece := range strings.Split(a.Text, "`") {
		if i%2 == 1 {
			quoted = append(quoted, piece)
		}
	}
	if !slices.Equal(quoted, a.Commands) {
		t.Errorf("commands %q: %s", a.Commands, a.Text)
	}
	for _, command := range a.Offers {
		if !slices.Contains(a.Commands, command) {
			t.Errorf("%q is offered and not named: %s", command, a.Text)
		}
	}
}

func TestAdviceNamesItsCommands(t *testing.T) {
	status := kernel.Advise("the cluster (%s)", kernel.Typed("status @prod"))
	for _, tt := range []struct {
		name string
		got  kernel.Advice
		want kernel.Advice
	}{
		{"no command", kernel.Advise("Try again."), kernel.Advice{Text: "Try again."}},
		{"commands, among them a list and those of another advice",
			kernel.Advise("Look at %s, type %s or %s on %s.", status, []kernel.Typed{"start", "stop"}, kernel.Typed("retry 7"), "the core"),
			kernel.Advice{Text: "Look at the cluster (`status @prod`), type `start`, `stop` or `retry 7` on the core.", Commands: []string{"status @prod", "start", "stop", "retry 7"}}},
		{"what a node prints is no command", kernel.Advise("Look at %s.", "`rm -rf /`"), kernel.Advice{Text: "Look at `rm -rf /`."}},
		{"nothing before", kernel.Advice{}.And(status), status},
		{"nothing after", status.And(kernel.Advice{}), status},
		{"the first is not empty", status.Or(kernel.ReadOutput), status},
		{"the first is empty", kernel.Advice{}.Or(kernel.ReadOutput), kernel.ReadOutput},
		{"one after the other, with no more offers than fit",
			kernel.Advice{Text: "A", Commands: []string{"a"}, Offers: []string{"a", "b"}}.And(kernel.Advice{Text: "B", Commands: []string{"b"}, Offers: []string{"c", "d"}, Reword: true}),
			kernel.Advice{Text: "A B", Commands: []string{"a", "b"}, Offers: []string{"a", "b", "c"}, Reword: true}},
		{"only generic", kernel.ReadOutput.Specific(), kernel.Advice{}},
		{"generic, and more", kernel.ReadOutput.And(kernel.Advise("Make room.")).Specific(), kernel.Advise("Make room.")},
		{"specific", status.Specific(), status},
		{"a clause ends", kernel.Advise("is it up").Ended(), kernel.Advise("is it up.")},
		{"a question has ended", kernel.Advise("is it up?").Ended(), kernel.Advise("is it up?")},
	} {
		if !reflect.DeepEqual(tt.got, tt.want) {
			t.Errorf("%s:\n got %#v\nwant %#v", tt.name, tt.got, tt.want)
		}
	}
}

func TestStoredAdviceIsRead(t *testing.T) {
	for name, tt := range map[string]struct {
		stored    string
		got, want any
	}{
		"a text": {`"Look with ` + "`status @prod` and `df`" + `."`, &kernel.Advice{},
			&kernel.Advice{Text: "Look with `status @prod` and `df`.", Commands: []string{"status @prod", "df"}}},
		"a text with one back-tick": {`"a ` + "`" + `b"`, &kernel.Advice{}, &kernel.Advice{Text: "a `b"}},
		"the generic text": {`"Read the output of this run. Make room."`, &kernel.Advice{},
			&kernel.Advice{Text: "Read the output of this run. Make room.", Generic: true}},
		"a finding": {`{"level":"stop","text":"no patch x","mend":"Try ` + "`y`" + `.","reword":true}`, &kernel.Finding{},
			&kernel.Finding{Level: kernel.Stop, Text: "no patch x", Fix: kernel.Advice{Text: "Try `y`.", Commands: []string{"y"}, Reword: true}}},
		"a finding without advice": {`{"level":"warn","text":"x"}`, &kernel.Finding{}, &kernel.Finding{Level: kernel.Warn, Text: "x"}},
		"a plan": {`{"operation":"patch install","effect":"restart","nothing":"x","next":"Type ` + "`a`" + `.","offers":["a"]}`, &kernel.Plan{},
			&kernel.Plan{Operation: "patch install", Effect: kernel.Restart, Nothing: "x", Next: kernel.Advice{Text: "Type `a`.", Commands: []string{"a"}, Offers: []string{"a"}}}},
		"a verdict": {`{"outcome":"failed","summary":"x","next":"Type ` + "`a`, `b`, `c`, `d`" + `.","offers":["a","b","c","d"]}`, &kernel.Verdict{},
			&kernel.Verdict{Outcome: kernel.Failed, Summary: "x", Next: kernel.Advice{Text: "Type `a`, `b`, `c`, `d`.", Commands: []string{"a", "b", "c", "d"}, Offers: []string{"a", "b", "c"}}}},
		"a result": {`{"key":"k","step":"s","node":"core","exit":0,"trouble":"x","mend":"is it up?"}`, &kernel.Result{},
			&kernel.Result{Key: "k", Step: "s", Node: "core", Trouble: "x", Fix: kernel.Advice{Text: "is it up?"}}},
	} {
		if err := json.Unmarshal([]byte(tt.stored), tt.got); err != nil || !reflect.DeepEqual(tt.got, tt.want) {
			t.Errorf("%s: %v\n got %+v\nwant %+v", name, err, tt.got, tt.want)
		}
		again := reflect.New(reflect.TypeOf(tt.want).Elem()).Interface()
		b, err := json.Marshal(tt.want)
		must(t, err)
		if err := json.Unmarshal(b, again); err != nil || !reflect.DeepEqual(again, tt.want) {
			t.Errorf("%s, stored anew as %s: %v, %+v", name, b, err, again)
		}
	}
	for _, bad := range []string{`7`, `["a"]`, `{"text":7}`} {
		if err := json.Unmarshal([]byte(bad), &kernel.Advice{}); err == nil {
			t.Errorf("%s is read as an advice", bad)
		}
	}
}
