package state

import (
	"encoding/json"
	"maps"
	"testing"
)

func TestJudge(t *testing.T) {
	version, mode, dea := Subject{Kind: "version", Node: "10.0.0.12"}, Subject{Kind: "maintenance mode"}, Subject{"role", "dea", "10.0.0.12"}
	above := Desired{Subject: version, Relation: Above, Value: "3.4.1"}
	running := Desired{Subject: dea, Value: "running"}
	before := State{version: {Value: "3.4.1"}, mode: {Value: "off"}, dea: {Value: "running"}}
	for _, tt := range []struct {
		name   string
		after  State
		wants  []Desired
		broken bool
		want   Outcome
		says   string
	}{
		{"as wanted", State{version: {Value: "3.4.10"}}, []Desired{above}, true, Succeeded, ""},
		{"a lie", before, []Desired{above, running}, false, Failed, "version on 10.0.0.12 is still 3.4.1"},
		{"silence", State{}, []Desired{running}, false, Unconfirmed, "dea on 10.0.0.12 is unknown: nothing tells it"},
		{"silence after a failure", State{}, []Desired{running}, true, Failed, "dea on 10.0.0.12 is unknown: nothing tells it"},
		{"a node reboots", State{version: {Unread: "connection refused", Moving: true}}, []Desired{above}, false, Unconfirmed,
			"version on 10.0.0.12 is unknown: connection refused"},
		{"the proven miss comes first", State{dea: {Value: "FATAL"}}, []Desired{above, running}, false, Failed,
			"dea on 10.0.0.12 is FATAL, not running; version on 10.0.0.12 is unknown: nothing tells it"},
		{"on two nodes", State{dea: {Value: "FATAL"}, {"role", "dea", "10.0.0.13"}: {Value: "FATAL"}},
			[]Desired{running, {Subject: Subject{"role", "dea", "10.0.0.13"}, Value: "running"}}, false, Failed,
			"dea on 10.0.0.12, 10.0.0.13 is FATAL, not running"},
		{"no number isn't a low one", State{version: {Value: "none"}}, []Desired{{Subject: version, Relation: Below, Value: "3.4.1"}},
			false,
			Failed, "version on 10.0.0.12 is none, not below 3.4.1"},
		{"other numbers", State{version: {Value: "ALS 1.2"}}, []Desired{above}, false, Succeeded, ""},
		{"other numbers than asked for", State{version: {Value: "ALS 1.2"}},
			[]Desired{{Subject: version, Relation: Within, Value: "3.4.2"}},
			false, Unconfirmed, "version on 10.0.0.12 is ALS 1.2, not 3.4.2"},
		{"a doubt", State{dea: {Value: "FATAL"}}, []Desired{{Subject: dea, Value: "running", MissIsUnconfirmed: true}}, true, Unconfirmed,
			"dea on 10.0.0.12 is FATAL, not running"},
		{"what nobody asked for", State{version: {Value: "3.4.2"}, mode: {Value: "on"}}, []Desired{above}, false, Succeeded,
			" Changed, though nobody asked for it: maintenance mode is on, was off."},
	} {
		v := Judge(before, tt.after, tt.wants, tt.broken)
		if got := v.Missing() + v.Beyond(); v.Outcome() != tt.want || got != tt.says || v.Moving() != (tt.name == "a node reboots") {
			t.Errorf("%s: %s %s", tt.name, v.Outcome(), got)
		}
	}
}

func TestCompare(t *testing.T) {
	for _, tt := range []struct {
		a, b  string
		order int
		known bool
	}{
		{"3.4.10", "3.4.9", 1, true}, {"3.4", "3.4.1", -1, true}, {"12 files", "9 files", 1, true}, {"kato is gone", "3.4", -1, true}, {"ALS 1.2", "3.4", 0, false}, {"99999999999999999999", "1", 0, false},
	} {
		if order, known := Compare(tt.a, tt.b); order != tt.order || known != tt.known {
			t.Errorf("%s and %s: %d %t", tt.a, tt.b, order, known)
		}
	}
}

func TestStateIsStored(t *testing.T) {
	was := State{{"file", "/mnt/a@b/x.tgz", "10.0.0.12"}: {Value: "3.4.1"}, {Kind: "maintenance mode"}: {Unread: "no answer", Moving: true}}
	text, err := json.Marshal(was)
	var is State
	if err != nil || json.Unmarshal(text, &is) != nil || !maps.Equal(is, was) {
		t.Errorf("%s became %v: %v", text, is, err)
	}
}
