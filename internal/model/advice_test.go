package model_test

import (
	"encoding/json"
	"reflect"
	"testing"

	"alsbot/internal/model"
)

func TestAdviceNamesItsCommands(t *testing.T) {
	status := model.Advise("the cluster (%s)", model.Typed("status @prod"))
	for _, tt := range []struct {
		name string
		got  model.Advice
		want model.Advice
	}{
		{"no command", model.Advise("Try again."), model.Advice{Text: "Try again."}},
		{"commands, among them a list and those of another advice",
			model.Advise("Look at %s, type %s or %s on %s.", status, []model.Typed{"start", "stop"}, model.Typed("retry 7"), "the core"),
			model.Advice{Text: "Look at the cluster (`status @prod`), type `start`, `stop` or `retry 7` on the core.", Commands: []string{"status @prod", "start", "stop", "retry 7"}}},
		{"what a node prints is no command", model.Advise("Look at %s.", "`rm -rf /`"), model.Advice{Text: "Look at `rm -rf /`."}},
		{"nothing before", model.Advice{}.And(status), status},
		{"nothing after", status.And(model.Advice{}), status},
		{"the first is not empty", status.Or(model.ReadOutput), status},
		{"the first is empty", model.Advice{}.Or(model.ReadOutput), model.ReadOutput},
		{"one after the other, with no more offers than fit",
			model.Advice{Text: "A", Commands: []string{"a"}, Offers: []string{"a", "b"}}.And(model.Advice{Text: "B", Commands: []string{"b"}, Offers: []string{"c", "d"}, Reword: true}),
			model.Advice{Text: "A B", Commands: []string{"a", "b"}, Offers: []string{"a", "b", "c"}, Reword: true}},
		{"only generic", model.ReadOutput.Specific(), model.Advice{}},
		{"generic, and more", model.ReadOutput.And(model.Advise("Make room.")).Specific(), model.Advise("Make room.")},
		{"specific", status.Specific(), status},
		{"a clause ends", model.Advise("is it up").Ended(), model.Advise("is it up.")},
		{"a question has ended", model.Advise("is it up?").Ended(), model.Advise("is it up?")},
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
		"a text": {`"Look with ` + "`status @prod` and `df`" + `."`, &model.Advice{},
			&model.Advice{Text: "Look with `status @prod` and `df`.", Commands: []string{"status @prod", "df"}}},
		"a text with one back-tick": {`"a ` + "`" + `b"`, &model.Advice{}, &model.Advice{Text: "a `b"}},
		"the generic text": {`"Read the output of this run. Make room."`, &model.Advice{},
			&model.Advice{Text: "Read the output of this run. Make room.", Generic: true}},
		"a finding": {`{"level":"stop","text":"no patch x","mend":"Try ` + "`y`" + `.","reword":true}`, &model.Finding{},
			&model.Finding{Level: model.Stop, Text: "no patch x", Fix: model.Advice{Text: "Try `y`.", Commands: []string{"y"}, Reword: true}}},
		"a finding without advice": {`{"level":"warn","text":"x"}`, &model.Finding{}, &model.Finding{Level: model.Warn, Text: "x"}},
		"a plan": {`{"operation":"patch install","effect":"restart","nothing":"x","next":"Type ` + "`a`" + `.","offers":["a"]}`, &model.Plan{},
			&model.Plan{Operation: "patch install", Effect: model.Restart, Nothing: "x", Next: model.Advice{Text: "Type `a`.", Commands: []string{"a"}, Offers: []string{"a"}}}},
		"a verdict": {`{"outcome":"failed","summary":"x","next":"Type ` + "`a`, `b`, `c`, `d`" + `.","offers":["a","b","c","d"]}`, &model.Verdict{},
			&model.Verdict{Outcome: model.Failed, Summary: "x", Next: model.Advice{Text: "Type `a`, `b`, `c`, `d`.", Commands: []string{"a", "b", "c", "d"}, Offers: []string{"a", "b", "c"}}}},
		"a result": {`{"key":"k","step":"s","node":"core","exit":0,"trouble":"x","mend":"is it up?"}`, &model.Result{},
			&model.Result{Key: "k", Step: "s", Node: "core", Trouble: "x", Fix: model.Advice{Text: "is it up?"}}},
	} {
		if err := json.Unmarshal([]byte(tt.stored), tt.got); err != nil || !reflect.DeepEqual(tt.got, tt.want) {
			t.Errorf("%s: %v\n got %+v\nwant %+v", name, err, tt.got, tt.want)
		}
		again := reflect.New(reflect.TypeOf(tt.want).Elem()).Interface()
		b, err := json.Marshal(tt.want)
		if err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(b, again); err != nil || !reflect.DeepEqual(again, tt.want) {
			t.Errorf("%s, stored anew as %s: %v, %+v", name, b, err, again)
		}
	}
	for _, bad := range []string{`7`, `["a"]`, `{"text":7}`} {
		if err := json.Unmarshal([]byte(bad), &model.Advice{}); err == nil {
			t.Errorf("%s is read as an advice", bad)
		}
	}
}
