package kato_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/sim/katotest"
)

func TestReadPatches(t *testing.T) {
	dea := kato.Patch{Name: "dea-memory-usage-reporting", Severity: "required", Roles: []string{"dea"}}
	for _, tt := range []struct {
		name, out string
		count     int
		names     []string
		pending   []string
		first     kato.Patch
	}{
		{"A", katotest.PatchesA, 2, []string{"dea-memory-usage-reporting", "vsphere-autoscaling-fix"}, []string{"dea-memory-usage-reporting", "vsphere-autoscaling-fix"}, dea},
		{"B", katotest.PatchesB, 2, []string{"dea-memory-usage-reporting", "vsphere-autoscaling-fix"}, []string{"dea-memory-usage-reporting", "vsphere-autoscaling-fix"}, dea},
		{"B with CR, colour, noise", "\x1b[33m" + strings.ReplaceAll(katotest.PatchesB, "\n", "\r\nerror getting sizes\r\n") + "\x1b[0m", 2,
			[]string{"dea-memory-usage-reporting", "vsphere-autoscaling-fix"}, []string{"dea-memory-usage-reporting", "vsphere-autoscaling-fix"}, dea},
		{"B with tabs", strings.ReplaceAll(katotest.PatchesB, "  ", "\t"), 2, []string{"dea-memory-usage-reporting", "vsphere-autoscaling-fix"}, []string{"dea-memory-usage-reporting", "vsphere-autoscaling-fix"}, dea},
		{"C", katotest.PatchesC, 2, []string{"aok-endpoint-fix", "logs-endpoint-fix"}, []string{"aok-endpoint-fix"},
			kato.Patch{Name: "aok-endpoint-fix", ID: 1, Roles: []string{"router", "controller"}, Nodes: true, MissingOn: []string{"127.0.0.1"}}},
		{"JSON", katotest.PatchesJ, -1, []string{"dea-memory-usage-reporting"}, []string{"dea-memory-usage-reporting"},
			kato.Patch{Name: "dea-memory-usage-reporting", ID: 1, Severity: "required", Roles: []string{"dea"}, Nodes: true, MissingOn: []string{"10.0.0.12"}}},
		{"JSON in an object", `{"patches":[{"name":"x","roles_affected":"dea, router"}]}`, -1, []string{"x"}, []string{"x"}, kato.Patch{Name: "x", Roles: []string{"dea", "router"}}},
		{"JSON, empty", "[]", -1, nil, nil, kato.Patch{}},
		{"none", "No updates available to be installed.\n", 0, nil, nil, kato.Patch{}},
		{"none, counted", "  0 updates are available for 3.4.2.\n", 0, nil, nil, kato.Patch{}},
		{"one, ungrammatical", "1 updates available to be installed.\n\nKnown updates:\n  x: Y.\n    severity: optional\n    roles affected: dea\n", 1, []string{"x"}, []string{"x"}, kato.Patch{Name: "x", Severity: "optional", Roles: []string{"dea"}}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			list, err := kato.ReadPatches([]byte(tt.out))
			if err != nil {
				t.Fatal(err)
			}
			var names, pending []string
			for _, p := range list.Patches {
				names = append(names, p.Name)
			}
			for _, p := range list.Pending() {
				pending = append(pending, p.Name)
			}
			if list.Count != tt.count || !reflect.DeepEqual(names, tt.names) || !reflect.DeepEqual(pending, tt.pending) {
				t.Errorf("got count %d, names %q, pending %q", list.Count, names, pending)
			}
			if len(list.Patches) > 0 {
				first := list.Patches[0]
				first.Description = ""
				if fmt.Sprint(first) != fmt.Sprint(tt.first) {
					t.Errorf("first:\n got %+v\nwant %+v", first, tt.first)
				}
			}
		})
	}
}

func TestPatchMismatch(t *testing.T) {
	list, err := kato.ReadPatches([]byte(strings.Replace(katotest.PatchesB, "2 updates", "80 updates", 1)))
	if err != nil || list.Mismatch() != "kato counts 80 updates but lists 2" {
		t.Errorf("got %q, %v", list.Mismatch(), err)
	}
}

// An output that is no list of patches is never read as "no patches".
func TestReadPatchesRefuses(t *testing.T) {
	for name, out := range map[string]string{
		"nothing":           "",
		"blank":             "\n \n",
		"not found":         "-bash: kato: command not found\n",
		"usage":             "Usage: kato patch status [options]\n",
		"a count only":      "2 updates available to be installed.\n\nKnown updates:\n",
		"cut in the head":   katotest.PatchesB[:75],
		"cut JSON":          `[{"id":1,"name":"dea-mem`,
		"other JSON":        `{"error":"no manifest"}`,
		"JSON of others":    `[{"title":"x"}]`,
		"prompt":            "helion@10.0.0.11's password: ",
		"none, but trouble": "Error: could not fetch the manifest\nNo updates available to be installed.\n",
		"ruby trace":        "/s/code/kato/lib/kato/patch.rb:12:in `status': undefined method (NoMethodError)\n",
		"hidden by OSC":     "\x1b]0;No updates available to be installed.\n",
		"binary":            "\x00\xff\xfe\x01",
	} {
		if list, err := kato.ReadPatches([]byte(out)); err == nil {
			t.Errorf("%s: read as %+v", name, list)
		}
	}
}

func TestReadNodes(t *testing.T) {
	want := []kato.Node{{IP: "10.0.0.10", Roles: []string{"base", "controller", "primary", "router"}}, {IP: "10.0.0.12", Roles: []string{"base", "dea"}}}
	for name, out := range map[string]string{
		"blanks":       "10.0.0.10 base controller primary router\n10.0.0.12 base dea\n",
		"out of order": "10.0.0.12 base dea\n10.0.0.10 base controller primary router\n",
		"commas":       "10.0.0.10 base, controller, primary, router\n10.0.0.12 base,dea\n",
		"brackets":     "10.0.0.10\t[base,controller,primary,router]\r\n10.0.0.12\t[base,dea]\r\n",
		"noise":        "error getting sizes\n10.0.0.10 base controller primary router\n[info] listing\n10.0.0.12 base dea\n",
	} {
		got, err := kato.ReadNodes([]byte(out))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
	for _, out := range []string{"", "-bash: kato: command not found", "no nodes", "{}", `["x"]`, "Usage: kato node list", "10.0.0.300 base"} {
		if got, err := kato.ReadNodes([]byte(out)); err == nil {
			t.Errorf("%q is read as %+v", out, got)
		}
	}
}

func TestReadStatus(t *testing.T) {
	want := kato.Status{"10.0.0.10": {"base": "RUNNING", "controller": "RUNNING", "router": "STARTING"}, "10.0.0.11": {"base": "RUNNING", "filesystem": "STOPPED"}}
	for name, out := range map[string]string{
		"blocks":       katotest.StatusText,
		"colour, CRLF": strings.ReplaceAll(strings.ReplaceAll(katotest.StatusText, "RUNNING", "\x1b[32mrunning\x1b[0m"), "\n", "\r\n"),
		"overwritten":  strings.ReplaceAll(katotest.StatusText, "  base  ", "  base FATAL\r  base  "),
		"a bell":       strings.ReplaceAll(katotest.StatusText, "RUNNING", "RUN\aNING"),
		"flush left":   strings.ReplaceAll(katotest.StatusText, "\n  ", "\n"),
		"bare heads":   strings.ReplaceAll(strings.ReplaceAll(katotest.StatusText, "Node ", ""), "10.0.0.11", "10.0.0.11:"),
		"colons":       strings.ReplaceAll(strings.ReplaceAll(katotest.StatusText, "base   ", "base : "), "controller   ", "controller: "),
		"table":        "10.0.0.10  base  RUNNING\n10.0.0.10  controller  RUNNING\n10.0.0.10  router  STARTING\nerror getting sizes\n10.0.0.11  base  RUNNING\n10.0.0.11  filesystem  STOPPED\n",
	} {
		got, err := kato.ReadStatus([]byte(out))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
	for _, out := range []string{"", "Node 10.0.0.10\n", "/s/x.rb:1:in `y': z (Errno::EHOSTUNREACH)\n", "{}", "kato: command not found", "some text about nothing"} {
		if got, err := kato.ReadStatus([]byte(out)); err == nil {
			t.Errorf("%q is read as %+v", out, got)
		}
	}
}

// A condition that is unknown, or given twice, is never healthy, and such a
// status is not whole.
func TestStatusDoubt(t *testing.T) {
	got, err := kato.ReadStatus([]byte("Node 10.0.0.1\n  dea  WOBBLING\n  router RUNNING\n  router FATAL\n"))
	if err == nil || got.Of("10.0.0.1", "dea") != kato.Unknown || got.Of("10.0.0.1", "router") != "FATAL" || got.Of("10.0.0.1", "absent") != kato.Unknown {
		t.Errorf("got %+v, %v", got, err)
	}
	if kato.Unknown.Healthy() {
		t.Error("unknown is healthy")
	}
}

func TestReadProcesses(t *testing.T) {
	got, err := kato.ReadProcesses([]byte("cloud_controller : STOPPED\nrouter2g                       RUNNING\n"))
	if err != nil || got.Of("", "router2g") != "RUNNING" || got.Of("", "cloud_controller") != "STOPPED" {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestReadConfig(t *testing.T) {
	for out, want := range map[string]bool{"true": true, "false\n": false, "[info] reading\n! 'true'\n": true, "--- false\n...\n": false} {
		if got, err := kato.ReadBool([]byte(out)); err != nil || got != want {
			t.Errorf("%q: got %v, %v", out, got, err)
		}
	}
	for _, out := range []string{"", "maybe", "true\nfalse\n", "untrue", "Usage: kato config get"} {
		if got, err := kato.ReadBool([]byte(out)); err == nil {
			t.Errorf("%q is read as %v", out, got)
		}
	}
}

func TestReadVersion(t *testing.T) {
	for out, want := range map[string]string{
		"3.4.2\n": "3.4.2", "Application Lifecycle Service 1.3\n": "1.3", "1.1.0.19\n": "1.1.0.19", "error getting sizes\nv3.6.1.\n": "3.6.1", "\x1b[1m1.0\x1b[0m\n": "1.0"} {
		if got, err := kato.ReadVersion([]byte(out)); err != nil || got != want {
			t.Errorf("%q: got %q, %v", out, got, err)
		}
	}
	for _, out := range []string{"", "unknown", "10.0.0.10", "-bash: kato: command not found", "/rbenv/versions/1.9.3/bin/ruby.rb:1:in `x'"} {
		if got, err := kato.ReadVersion([]byte(out)); err == nil {
			t.Errorf("%q is read as %q", out, got)
		}
	}
}

func TestPrompt(t *testing.T) {
	for _, text := range []string{
		"[sudo] password for helion: ", "sudo: no tty present and no askpass program specified\n", "x\nhelion@10.0.0.11's password: ",
		"The authenticity of host ...\nAre you sure you want to continue connecting (yes/no)? ", "Enter passphrase for key '/home/helion/.ssh/id_rsa': ",
		"Are you sure you want to upgrade this cluster? [y/N] ", "Upgrade failed. Roll back? [y/N]", `If you're sure you want to continue, type "Proceed" and press ENTER: `,
		"\x1b[31mPassword:\x1b[0m",
	} {
		if got, ok := kato.Prompt([]byte(text)); !ok || got == "" {
			t.Errorf("%q is no prompt", text)
		}
	}
	const question = "helion@10.0.0.11's password: "
	for end, want := range map[string]bool{"": true, "\n\na\nb\n": true, "\na\nb\nc\n": false} {
		if _, ok := kato.Prompt([]byte(question + end)); ok != want {
			t.Errorf("a question, and then %q: %t", end, ok)
		}
	}
	for _, text := range []string{"", "done\n", "-----> Restarting roles\nok\n", "The password was changed.\n", "READY"} {
		if got, ok := kato.Prompt([]byte(text)); ok {
			t.Errorf("%q is the prompt %q", text, got)
		}
	}
}

func TestReadUpgrade(t *testing.T) {
	text := "10.0.0.12  complete  3.4.1 -> 3.4.2\n10.0.0.11  in progress (retire)\n10.0.0.10  pending\nerror getting sizes\n"
	want := []kato.Progress{{Node: "10.0.0.10", State: "pending"}, {Node: "10.0.0.11", State: "in progress", Stage: "retire"}, {Node: "10.0.0.12", State: "complete", From: "3.4.1", To: "3.4.2"}}
	got, err := kato.ReadUpgrade([]byte(text))
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
	if got, err = kato.ReadUpgrade([]byte("No upgrade in progress.\n")); err != nil || len(got) > 0 {
		t.Errorf("got %+v, %v", got, err)
	}
	for _, out := range []string{"", "-bash: kato: command not found", "Usage: kato", "something else"} {
		if got, err := kato.ReadUpgrade([]byte(out)); err == nil {
			t.Errorf("%q is read as %+v", out, got)
		}
	}
}

func TestReadHistory(t *testing.T) {
	for name, out := range map[string]string{
		"log":  `[info] (12339) INVOKE-ADMIN-ACTION {"command": "kato start","status": "succeeded"}` + "\n[info] (12339) noise {\n",
		"JSON": `[{"command":"kato start","status":"succeeded","time":12}]`,
	} {
		if got, err := kato.ReadHistory([]byte(out)); err != nil || !reflect.DeepEqual(got, []kato.Action{{Command: "kato start", Status: "succeeded"}}) {
			t.Errorf("%s: got %+v", name, got)
		}
	}
	if got, err := kato.ReadHistory([]byte("nothing\n")); err == nil {
		t.Errorf("got %+v", got)
	}
	if got, err := kato.ReadHistory([]byte("[]\n")); err != nil || len(got) > 0 {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestReadList(t *testing.T) {
	got, err := kato.ReadList([]byte("---\n- ! 'a@example.com'\n- b@example.com\r\n"))
	if err != nil || !reflect.DeepEqual(got, []string{"a@example.com", "b@example.com"}) {
		t.Errorf("got %q, %v", got, err)
	}
	if got, err = kato.ReadList([]byte("--- []\n")); err != nil || len(got) > 0 {
		t.Errorf("got %q, %v", got, err)
	}
	for _, out := range []string{"", "x", "Error: no such key"} {
		if got, err := kato.ReadList([]byte(out)); err == nil {
			t.Errorf("%q is read as %q", out, got)
		}
	}
}

// A name with a character that nobody sees is not that name.
func TestADisguisedNameIsNotRead(t *testing.T) {
	t.Parallel()
	for _, disguise := range []string{"rou\u200bter", "rou\u00adter", "rou\xffter", "\u202erouter"} {
		status, err := kato.ReadStatus([]byte("Node 10.0.0.10\n  " + disguise + "   RUNNING\n"))
		if err == nil || status.Of("10.0.0.10", "router").Healthy() {
			t.Errorf("%q: %v, %v", disguise, status, err)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
