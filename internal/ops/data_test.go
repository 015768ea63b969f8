package ops_test

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
	"alsbot/internal/ops/verdicts"
)

// Data that earlier versions stored is read, and data is read as it was
// stored.
func TestStoredDataIsRead(t *testing.T) {
	for stored, want := range map[string]model.Data{
		`{"down":"1","roles":"1 of 13 roles: dea on 10.0.0.12 is FATAL."}`: {Roles: &model.RoleCount{Down: 1, Text: "1 of 13 roles: dea on 10.0.0.12 is FATAL."}},
		`{"waiting":"3","urgent":"1","severity-required":"1","severity-optional":"2","severity-unknown":"0"}`: {Patches: &model.PatchCount{
			Waiting: 3, Urgent: 1, Severities: map[string]int{"required": 1, "optional": 2, "unknown": 0}}},
		`{"down":"0","patches":"dea-memory","roles":"The only role runs.","waiting":"0","urgent":"0"}`: {
			Roles: &model.RoleCount{Text: "The only role runs."}, Patches: &model.PatchCount{Severities: map[string]int{}}},
		`{"maintenance":"on"}`: {Maintenance: "on"},
		`{"version":"3.4.2"}`:  {Version: "3.4.2"},
		`{"archive":"/mnt/nas/b.tgz","files":"12","sha256":"ab","size":"5000","verdict":"verified"}`: {Files: "12"},
		`{"archive":"","files":"","verdict":"failed","down":"many"}`:                                 {},
		`{}`: {},
	} {
		var got model.Verdict
		opstest.Must(t, json.Unmarshal([]byte(`{"outcome":"succeeded","data":`+stored+`}`), &got))
		if !reflect.DeepEqual(got.Data, want) {
			t.Errorf("%s: got %+v", stored, got.Data)
		}
		b, err := json.Marshal(got)
		opstest.Must(t, err)
		var again model.Verdict
		opstest.Must(t, json.Unmarshal(b, &again))
		if !reflect.DeepEqual(again, got) {
			t.Errorf("%s: stored again as %s", stored, b)
		}
	}
}

// What a verification reads of the roles counts for monitoring only if it is of
// the whole cluster.
func TestAPartOfTheRolesIsNotCounted(t *testing.T) {
	t.Parallel()
	alone := opstest.Cluster()
	alone.Nodes = []kato.Node{{IP: model.Core}}
	part, _, _ := strings.Cut(opstest.AllRunning, "Node 10.0.0.12")
	for name, tt := range map[string]struct {
		c     model.Cluster
		after string
		want  string
	}{
		"all":                {opstest.Cluster(), opstest.AllRunning, "All 13 roles on 4 nodes are running."},
		"two of four nodes":  {opstest.Cluster(), part, ""},
		"a role is left out": {opstest.Cluster(), strings.Replace(opstest.AllRunning, "  mysql RUNNING\n", "", 1), ""},
		"no list of nodes":   {alone, part, ""},
	} {
		req, op := opstest.Parse(t, "start router")
		plan := model.Plan{Operation: op.Name, Format: 1, Effect: model.Restart}
		v := verdicts.Conclude(op, req, tt.c, plan, model.Results{{Key: "roles-after", Node: model.Core, Output: []byte(tt.after)}})
		got := ""
		if v.Data.Roles != nil {
			got = v.Data.Roles.Text
		}
		if got != tt.want {
			t.Errorf("%s: %q is counted", name, got)
		}
	}
}
