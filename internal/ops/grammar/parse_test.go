package grammar_test

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
)

func TestParse(t *testing.T) {
	type flags = map[string][]string
	for _, tt := range []struct {
		text string
		want model.Request
	}{
		{"", model.Request{Operation: "help"}},
		{"  ", model.Request{Operation: "help"}},
		{"help", model.Request{Operation: "help"}},
		{"help patch install", model.Request{Operation: "help", Args: []string{"patch", "install"}}},
		{"patch install --help", model.Request{Operation: "help", Args: []string{"patch", "install"}}},
		{"--help", model.Request{Operation: "help"}},
		{"patch status", model.Request{Operation: "patch status"}},
		{"Patch Status", model.Request{Operation: "patch status"}},
		{"patch @prod status", model.Request{Operation: "patch status", Cluster: "prod"}},
		{"@prod patch status --all", model.Request{Operation: "patch status", Cluster: "prod", Flags: flags{"all": {""}}}},
		{"patch status @prod @prod", model.Request{Operation: "patch status", Cluster: "prod"}},
		{"patch status --cluster prod", model.Request{Operation: "patch status", Cluster: "prod"}},
		{"patch install dea-x —no-restart", model.Request{Operation: "patch install", Args: []string{"dea-x"}, Flags: flags{"no-restart": {""}}}},
		{"patch install dea-x ––no-restart", model.Request{Operation: "patch install", Args: []string{"dea-x"}, Flags: flags{"no-restart": {""}}}},
		{"patch install dea-x –no-restart", model.Request{Operation: "patch install", Args: []string{"dea-x"}, Flags: flags{"no-restart": {""}}}},
		{"restart dea router --node 10.0.0.12", model.Request{Operation: "restart", Args: []string{"dea", "router"}, Flags: flags{"node": {"10.0.0.12"}}}},
		{"restart --node=10.0.0.12 dea", model.Request{Operation: "restart", Args: []string{"dea"}, Flags: flags{"node": {"10.0.0.12"}}}},
		{"restart --node <http://10.0.0.12|10.0.0.12>", model.Request{Operation: "restart", Flags: flags{"node": {"10.0.0.12"}}}},
		{`stop dea --reason "disk full" @prod`, model.Request{Operation: "stop", Args: []string{"dea"}, Reason: "disk full", Cluster: "prod"}},
		{`stop dea --reason “it’s full” @prod`, model.Request{Operation: "stop", Args: []string{"dea"}, Reason: "it's full", Cluster: "prod"}},
		{`stop dea --reason='a &amp; b &lt;c&gt;'`, model.Request{Operation: "stop", Args: []string{"dea"}, Reason: "a & b <c>"}},
		{`stop dea --reason "<@U012|bob> asked <@W34>"`, model.Request{Operation: "stop", Args: []string{"dea"}, Reason: "@bob asked @W34"}},
		{`stop dea --reason "für Übung"`, model.Request{Operation: "stop", Args: []string{"dea"}, Reason: "für Übung"}},
		{`"patch" 'status'`, model.Request{Operation: "patch status"}},
		{"export cluster /mnt/nas/b.tgz --maintenance", model.Request{Operation: "export cluster", Args: []string{"/mnt/nas/b.tgz"}, Flags: flags{"maintenance": {""}}}},
		{"plan patch install", model.Request{Operation: "patch install", Dry: true}},
		{"plan patch install dea-x @prod", model.Request{Operation: "patch install", Args: []string{"dea-x"}, Cluster: "prod", Dry: true}},
		{"plan --help", model.Request{Operation: "help", Args: []string{"plan"}}},
		{`stop --reason "full" dea`, model.Request{Operation: "stop", Args: []string{"dea"}, Reason: "full"}},
		{`stop --reason='full' dea`, model.Request{Operation: "stop", Args: []string{"dea"}, Reason: "full"}},
		{"restart --reason CHG1234 dea", model.Request{Operation: "restart", Args: []string{"dea"}, Reason: "CHG1234"}},
		{"stop dea --reason=CHG1234 router", model.Request{Operation: "stop", Args: []string{"dea", "router"}, Reason: "CHG1234"}},
		{"status @xapp-production", model.Request{Operation: "status", Cluster: "xapp-production"}},
		{"patch install xapp-fix", model.Request{Operation: "patch install", Args: []string{"xapp-fix"}}},

		// as a handbook or a shell has it
		{"$ kato patch status", model.Request{Operation: "patch status"}},
		{"Kato", model.Request{Operation: "help"}},
		{"sudo kato Patch Status", model.Request{Operation: "patch status"}},
		{"plan /home/helion/bin/kato patch install dea-x --no-restart", model.Request{Operation: "patch install", Args: []string{"dea-x"}, Flags: flags{"no-restart": {""}}, Dry: true}},
		{"kato data export --only-this-node", model.Request{Operation: "export node"}},
		{"data export --droplets —cluster /mnt/nas/b.tgz", model.Request{Operation: "export cluster", Args: []string{"/mnt/nas/b.tgz"}, Flags: flags{"droplets": {""}}}},
		{"kato data import --cluster helion-host.example.com", model.Request{Operation: "import cluster", Args: []string{"helion-host.example.com"}}},
		{"kato relocate services /mnt/ebs/services", model.Request{Operation: "relocate services", Args: []string{"/mnt/ebs/services"}}},
		{"kato config set cloud_controller_ng maintenance_mode true", model.Request{Operation: "maintenance on"}},
		{"$ sudo quotaon -v /mnt/containers", model.Request{Operation: "quota enable", Args: []string{"/mnt/containers"}}},
		{"$ sudo mount -o remount,usrjquota=aquota.user,grpjquota=aquota.group,jqfmt=vfsv0 /mnt/containers", model.Request{Operation: "quota enable", Args: []string{"/mnt/containers"}}},

		// copied as code or as bold text
		{"`status @prod`", model.Request{Operation: "status", Cluster: "prod"}},
		{"```\nstatus @prod\n```", model.Request{Operation: "status", Cluster: "prod"}},
		{"*`patch install`* `dea-x` @prod", model.Request{Operation: "patch install", Args: []string{"dea-x"}, Cluster: "prod"}},
		{"*restart dea @prod*", model.Request{Operation: "restart", Args: []string{"dea"}, Cluster: "prod"}},
		{"**`restart dea`** *@prod*", model.Request{Operation: "restart", Args: []string{"dea"}, Cluster: "prod"}},
		{"*restart dea", model.Request{Operation: "restart", Args: []string{"dea"}}},
		{`*stop dea --reason "a* b"*`, model.Request{Operation: "stop", Args: []string{"dea"}, Reason: "a* b"}},
		{"stop dea --reason CHG*", model.Request{Operation: "stop", Args: []string{"dea"}, Reason: "CHG*"}},
		{"stop dea --reason '*now*'", model.Request{Operation: "stop", Args: []string{"dea"}, Reason: "*now*"}},
	} {
		got, err := grammar.Parse(tt.text, ops.Operations)
		if err != nil {
			t.Errorf("%q: %v", tt.text, err)
			continue
		}
		if !reflect.DeepEqual(got, tt.want) {
			t.Errorf("%q:\n got %+v\nwant %+v", tt.text, got, tt.want)
		}
		words := got.Command()
		again, err := grammar.Parse(words, ops.Operations)
		if err != nil || !reflect.DeepEqual(again, got) {
			t.Errorf("%q written as %q is read as %+v, %v", tt.text, words, again, err)
		}
	}
}

// A button that corrects a command never does more than what was typed.
func TestACorrectionWidensNothing(t *testing.T) {
	for text, want := range map[string]string{
		"restrat dea --node 10.0.0.12 @test":               "restart dea --node 10.0.0.12 @test",
		"plan restrat dea":                                 "plan restart dea",
		"dea restart":                                      "restart dea",
		"restrat dea --nod 10.0.0.12":                      "",
		"restrat DEA":                                      "",
		"rollback router-fix @test":                        "patch revert router-fix @test",
		"patch instal router-fix --no-restart":             "patch install router-fix --no-restart; patch reinstall router-fix --no-restart",
		"maintenance @test":                                "maintenance status @test; maintenance on @test; maintenance off @test",
		"stauts of everything @test":                       "status @test",
		"restart --reason CHG1234 dea now!":                "",
		"restart --reason CHG1234 DEA":                     "",
		"patch install --reason release day today":         "",
		"export cluster --reason nightly a.tgz":            "",
		"export cluster --reason before the upgrade":       `export cluster --reason "before the upgrade"`,
		"restart dea --reason it hangs! --node 10.0.0.12":  `restart dea --node 10.0.0.12 --reason "it hangs!"`,
		"plan maintenance on --reason ask <@U1|bob> @test": `plan maintenance on --reason "ask @bob" @test`,
	} {
		_, err := grammar.Parse(text, ops.Operations)
		if no, ok := errors.AsType[*model.Refusal](err); !ok {
			t.Errorf("%s isn't refused: %v", text, err)
		} else if got := strings.Join(no.Next.Offers, "; "); got != want {
			t.Errorf("%s: %v\noffers %q, want %q", text, err, got, want)
		}
	}
}

func TestCrontab(t *testing.T) {
	const export = "data export --cluster /mnt/nas/b.tgz"
	for _, tt := range []struct{ text, times, command string }{
		{"0 3 * * * su - helion /bin/bash -c '/home/helion/bin/kato " + export + "'", "0 3 * * *", export},
		{"`*/5 1-3 * jan mon root su - helion -c “kato " + export + " >/dev/null 2>&amp;1”`", "*/5 1-3 * jan mon", export},
		{"0 3 * * * helion kato " + export + " 2>&1 | logger", "0 3 * * *", export},
		{"0 3 * * * kato " + export, "0 3 * * *", export},
		{"su - helion -c 'kato patch install'", "", "patch install"},
		{`su - helion -c 'kato restart "dea"' &>/dev/null`, "", `restart "dea"`},
		{"0 3 * * * kato restart 'dea' >>/tmp/log --node 10.0.0.12>/dev/null", "0 3 * * *", "restart 'dea' --node 10.0.0.12"},
		{"0 3 * * * kato stop dea >/dev/null && kato start dea", "0 3 * * *", "stop dea && kato start dea"},
		{"kato patch install", "", ""},
		{"stop dea --reason 'su -c kato status'", "", ""},
		{"0 3 * * * rm -r /", "", ""},
	} {
		if times, command := grammar.Crontab(tt.text); times != tt.times || command != tt.command {
			t.Errorf("%s: %q, %q", tt.text, times, command)
		}
	}
}

func TestExamplesParse(t *testing.T) {
	for _, op := range ops.Operations {
		req, err := grammar.Parse(op.Example, ops.Operations)
		if err != nil {
			t.Errorf("%s: example %q: %v", op.Name, op.Example, err)
			continue
		}
		if req.Operation != op.Name && op.Name != "plan" {
			t.Errorf("%s: example %q asks for %s", op.Name, op.Example, req.Operation)
		}
		if req.Cluster == "" && !op.Builtin {
			t.Errorf("%s: example %q names no cluster", op.Name, op.Example)
		}
	}
}

func TestCompleteWord(t *testing.T) {
	known := func(kind model.ValueKind, named model.Named) []grammar.Suggestion {
		switch {
		case kind == model.KindIP:
			return []grammar.Suggestion{{Text: "10.0.0.11"}, {Text: "10.0.0.12"}}
		case named == model.NamesCluster:
			return []grammar.Suggestion{{Text: "prod"}, {Text: "test"}}
		case named == model.NamesPatch:
			return []grammar.Suggestion{{Text: "fix"}}
		}
		return nil
	}
	for _, tt := range []struct {
		typed, last string
		want        string
	}{
		{"", "pat", "patch"},
		{"patch", "in", "install"},
		{"plan patch", "in", "install"},
		{"patch install", "", "fix @prod @test"},
		{"patch install fix", "", "@prod @test"},
		{"patch install --node", "", "10.0.0.11 10.0.0.12"},
		{"patch install --node 10.0.0.11", "f", "fix"},
		{"patch install", "--node=10.0.0.12", "--node=10.0.0.12"},
		{"patch install @prod", "--no", "--no-restart --node"},
		{"patch install --no-restart", "--no", "--node"},
		{"patch install", "--rea", "--reason"},
		{"patch status", "--rea", ""},
		{"status", "@t", "@test"},
		{"status --cluster", "t", "test"},
		{"help patch install", "", ""},
		{"nonsense", "", ""},
	} {
		var got []string
		for _, s := range grammar.CompleteWord(strings.Fields(tt.typed), tt.last, ops.Operations, known) {
			got = append(got, s.Text)
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%q %q: got %q, want %q", tt.typed, tt.last, got, tt.want)
		}
	}
}

func TestJoin(t *testing.T) {
	for want, words := range map[string][]string{
		"patch install @prod":                       {"patch install", "@prod"},
		`stop dea --reason "it is full" @prod`:      {"stop", "dea", "--reason", "it is full", "@prod"},
		`stop dea --reason='say "why" now' @prod`:   {"stop", "dea", `--reason=say "why" now`, "@prod"},
		`stop dea --reason "it is full" dea  @prod`: {`stop dea --reason "it is full" dea  @prod`},
	} {
		if got := grammar.Join(words); got != want {
			t.Errorf("%q: got %q, want %q", words, got, want)
		}
	}
}

// A shell leaves an empty word of a variable that isn't set: it isn't all roles. An
// apostrophe takes no words into its own.
func TestJoinKeepsEveryWord(t *testing.T) {
	t.Parallel()
	for _, role := range []string{"", " ", "\n"} {
		if req, err := grammar.Parse(grammar.Join([]string{"stop", "@prod", role}), ops.Operations); err == nil {
			t.Errorf("no role: %+v", req)
		}
	}
	if req, err := grammar.Parse(grammar.Join([]string{"stop", "--reason", "", "dea", "@prod"}), ops.Operations); err == nil {
		t.Errorf("no reason: %+v", req)
	}
	words := []string{"patch", "install", "--reason", "Ann's", "--no-restart", "--node=10.0.0.12", "@prod"}
	if req, err := grammar.Parse(grammar.Join(words), ops.Operations); err != nil || req.Reason != "Ann's" || !req.Has("no-restart") {
		t.Errorf("%+v, %v", req, err)
	}
}
