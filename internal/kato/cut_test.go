package kato_test

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/sim/katotest"
)

// An output may be cut off anywhere, since kato may be killed at any time, and
// may have noise between its lines. Readers then return less, or an error:
// never something else, and never good news.

func TestPatchesCut(t *testing.T) {
	for name, text := range map[string]string{"A": katotest.PatchesA, "B": katotest.PatchesB, "C": katotest.PatchesC, "JSON": katotest.PatchesJ} {
		whole, err := kato.ReadPatches([]byte(text))
		must(t, err)
		var names []string
		for _, p := range whole.Patches {
			names = append(names, p.Name)
		}
		katotest.Cuts(text, func(cut string, all bool) {
			got, err := kato.ReadPatches([]byte(cut))
			if err != nil {
				if all {
					t.Errorf("%s: %v", name, err)
				}
				return
			}
			for _, p := range got.Patches {
				if !slices.Contains(names, p.Name) {
					t.Errorf("%s, cut at %d: there is no patch %q", name, len(cut), p.Name)
				}
			}
			if len(got.Patches) == 0 || all && len(got.Patches) != len(names) {
				t.Errorf("%s, cut at %d: %d patches", name, len(cut), len(got.Patches))
			}
			if len(got.Patches) < len(names) && got.Mismatch() == "" {
				t.Errorf("%s, cut at %d: a patch is missing, and nothing says so", name, len(cut))
			}
		})
	}
}

func TestNodesCut(t *testing.T) {
	const text = "10.0.0.10 base controller primary router\n10.0.0.11 base, filesystem, mysql\n10.0.0.112 base dea\n"
	katotest.Cuts(text, func(cut string, all bool) {
		got, err := kato.ReadNodes([]byte(cut))
		if err != nil {
			return
		}
		for _, n := range got {
			if !slices.Contains([]string{"10.0.0.10", "10.0.0.11", "10.0.0.112"}, n.IP) || len(n.Roles) == 0 {
				t.Errorf("cut at %d: there is no node %s %q", len(cut), n.IP, n.Roles)
			}
		}
		if all && len(got) != 3 {
			t.Errorf("%d nodes", len(got))
		}
	})
}

// A role that a cut status does not mention is not healthy.
func TestStatusCut(t *testing.T) {
	for name, text := range map[string]string{
		"blocks": katotest.StatusText,
		"table":  "10.0.0.10  base  RUNNING\n10.0.0.10  controller  RUNNING\n10.0.0.10  router  STARTING\n10.0.0.11  base  RUNNING\n10.0.0.11  filesystem  STOPPED\n",
	} {
		whole, err := kato.ReadStatus([]byte(text))
		must(t, err)
		katotest.Cuts(text, func(cut string, all bool) {
			got, err := kato.ReadStatus([]byte(cut))
			for _, ip := range got.Nodes("") {
				for _, role := range got.Roles(ip) {
					if got.Of(ip, role).Healthy() && !whole.Of(ip, role).Healthy() {
						t.Errorf("%s, cut at %d: %s on %s is %s", name, len(cut), role, ip, got.Of(ip, role))
					}
				}
			}
			if all && (err != nil || got.Of("10.0.0.11", "filesystem") != "STOPPED") {
				t.Errorf("%s: %+v, %v", name, got, err)
			}
		})
	}
}

func TestOthersCut(t *testing.T) {
	const progress = "10.0.0.12  complete  3.4.1 -> 3.4.2\n10.0.0.11  in progress (retire)\n10.0.0.10  pending\n"
	katotest.Cuts(progress, func(cut string, all bool) {
		got, err := kato.ReadUpgrade([]byte(cut))
		if err == nil && len(got) == 0 {
			t.Errorf("cut at %d, an upgrade is read as none", len(cut))
		}
		if all && len(got) != 3 {
			t.Errorf("%+v, %v", got, err)
		}
	})
	for text, want := range map[string]bool{"true\n": true, "false\n": false} {
		katotest.Cuts(text, func(cut string, _ bool) {
			if got, err := kato.ReadBool([]byte(cut)); err == nil && got != want {
				t.Errorf("%q is %v", cut, got)
			}
		})
	}
	katotest.Cuts("Application Lifecycle Service 1.3\n", func(cut string, all bool) {
		if got, err := kato.ReadVersion([]byte(cut)); (err == nil || all) && got != "1.3" {
			t.Errorf("%q is version %q, %v", cut, got, err)
		}
	})
	katotest.Cuts("---\n- ! 'a@example.com'\n- b@example.com\n", func(cut string, all bool) {
		got, err := kato.ReadList([]byte(cut))
		want := []string{"a@example.com", "b@example.com"}
		if err == nil && len(got) == 0 || err == nil && !slices.Equal(got, want[:len(got)]) || all && (err != nil || len(got) != 2) {
			t.Errorf("%q is read as %q, %v", cut, got, err)
		}
	})
	katotest.Cuts("--- []\n", func(cut string, all bool) {
		if got, err := kato.ReadList([]byte(cut)); len(got) > 0 || all && err != nil {
			t.Errorf("%q is read as %q, %v", cut, got, err)
		}
	})
}

func TestProcessesCut(t *testing.T) {
	for name, text := range map[string]string{
		"blocks": "Node 10.0.0.10\n  cloud_controller_ng   RUNNING\n  router2g : STARTING\nNode 10.0.0.12\n  dea_ng   STOPPED\n",
		"lines":  "cloud_controller_ng : RUNNING\nrouter2g                       STARTING\ndea_ng                         STOPPED\n",
	} {
		whole, err := kato.ReadProcesses([]byte(text))
		must(t, err)
		katotest.Cuts(text, func(cut string, all bool) {
			got, err := kato.ReadProcesses([]byte(cut))
			n := 0
			for _, ip := range got.Nodes("") {
				for _, process := range got.Roles(ip) {
					n++
					if known := slices.Contains(whole.Roles(ip), process); !known || got.Of(ip, process).Healthy() && !whole.Of(ip, process).Healthy() {
						t.Errorf("%s, cut at %d: %s on %q is %s", name, len(cut), process, ip, got.Of(ip, process))
					}
				}
			}
			if err == nil && n == 0 || all && (err != nil || n != 3) {
				t.Errorf("%s, cut at %d: %d processes, %v", name, len(cut), n, err)
			}
		})
	}
}

// The newest entry of kato's history counts as evidence. JSON without its end
// lacks it and is no history.
func TestHistoryCut(t *testing.T) {
	want := []kato.Action{{When: "1", Node: "n", Command: "kato start", Status: "succeeded"}, {When: "2", Node: "n", Command: "kato stop", Status: "failed"}}
	const first, second = `{"time":"1","node":"n","command":"kato start","status":"succeeded"}`, `{"time":"2","node":"n","command":"kato stop","status":"failed"}`
	for name, text := range map[string]string{
		"JSON":        "[" + first + ", " + second + "]\n",
		"JSON, lines": "[\n  " + first + ",\n  " + second + "\n]\n",
		"JSON, many":  strings.NewReplacer("{", "\n{\n", ",", ",\n").Replace("["+first+","+second) + "\n]\n",
		"log":         "[info] (12339) INVOKE-ADMIN-ACTION " + first + "\n[info] (12340) INVOKE-ADMIN-ACTION " + second + "\n",
	} {
		katotest.Cuts(text, func(cut string, all bool) {
			got, err := kato.ReadHistory([]byte(cut))
			whole := slices.Equal(got, want) || name == "log" && slices.Equal(got, want[:1])
			if all && (err != nil || len(got) != 2) || err == nil && !whole {
				t.Errorf("%s: %q is read as %+v, %v", name, cut, got, err)
			}
		})
	}
}

func TestReadImport(t *testing.T) {
	want := kato.Imported{Done: []string{"10.0.0.10: importing main-db"}, Failed: []string{"10.0.0.11: importing mysql"},
		Redeployed: []string{"shop"}, Lost: []string{"wiki", "blog"}}
	katotest.Cuts(katotest.ImportText, func(cut string, all bool) {
		got, _ := kato.ReadImport([]byte(cut))
		for _, words := range [][2][]string{{got.Done, want.Done}, {got.Redeployed, want.Redeployed}} {
			for _, w := range words[0] {
				if !slices.Contains(words[1], w) {
					t.Errorf("cut at %d: %q is called done", len(cut), w)
				}
			}
		}
		if all && (!slices.Equal(got.Done, want.Done) || !slices.Equal(got.Failed, want.Failed) || !slices.Equal(got.Redeployed, want.Redeployed) || !slices.Equal(got.Lost, want.Lost)) {
			t.Errorf("got %+v", got)
		}
	})
	for _, text := range []string{"Import failed: no such thing\n", "10.0.0.10: importing main-db...   ok\n/s/x.rb:1:in `y': z (NoMethodError)\n"} {
		if _, err := kato.ReadImport([]byte(text)); err == nil {
			t.Errorf("%q is no complaint", text)
		}
	}
}
