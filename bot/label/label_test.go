package label

import (
	"strings"
	"testing"
	"unicode/utf8"

	"alsbot/internal/model"
	"alsbot/jobs/builtin"
)

func TestLabels(t *testing.T) {
	for want, b := range map[string]Button{
		"Reboot web1":                            {Command: "os reboot --node web1 @web", Here: "web"},
		"Reboot web1 now":                        {Command: "os reboot --node web1 @web", Here: "web", SaysWhen: true},
		"Reboot web1 @web":                       {Command: "os reboot --node web1 @web", Here: "web-staging"},
		"Reboot 5 hosts":                         {Command: "os reboot --node a,b,c,d,e"},
		"Plan only: reboot @web (all)":           {Command: "plan os reboot --all @web"},
		"No approval: reboot @web":               {Command: "os reboot --break-glass --reason fire @web"},
		"Updates of @staging":                    {Command: "os status @staging", Words: "os status @staging"},
		"Run patching now @production":           {Command: "schedule run patching @production"},
		"Upgrade @prod (rollback)":               {Command: "upgrade cluster --rollback @prod"},
		"Undo shop on web1":                      {Command: "stacks undo k3v9t2abcd shop --node web1 @web", Here: "web", SaysWhen: true},
		"Undo images on all hosts":               {Command: "stacks undo k3v9t2abcd @web", Here: "web"},
		"Update stacks on @web now":              {Command: "stacks update @web", SaysWhen: true},
		"Undo: stop dea":                         {Command: "stop dea @prod", Here: "prod", Undoes: true},
		"Destructive: restore the backup":        {Command: "restore k3v9t2abcd-2 --replace @web", Here: "web"},
		"Log @staging":                           {Command: "logs nginx @staging", Here: "web", Words: "Log"},
		"Destructive: restore @prod from latest": {Command: "import cluster latest @prod"},
		"Restore latest of shop (beside)":        {Command: "backups restore latest --of shop --beside"},
	} {
		if got := new(Set).Add(b); got != want {
			t.Errorf("%+v: got %q, want %q", b, got, want)
		}
	}
}

func TestEveryOperationHasWords(t *testing.T) {
	const maxOnPhone = 35
	for _, kind := range []model.ClusterKind{model.ALSCluster, model.HostsCluster} {
		for _, op := range builtin.Operations.For(kind) {
			w, known := wordings[op.Name]
			if short := w.fill(model.Request{Cluster: "production"}); !known || len(short) > maxOnPhone {
				t.Errorf("%s needs short words in words.go, and has %q", op.Name, short)
			}
			got := new(Set).Add(Button{Command: op.Example})
			t.Logf("%s: [%s]", op.Example, got)
			if got == op.Example || strings.Contains(got, "--") {
				t.Errorf("%s: the label %q is a command", op.Name, got)
			}
		}
	}
}

func TestAProcedureDoesNotGetTheWordsOfTheOperationThatItReplaces(t *testing.T) {
	s := Set{Commands: model.Catalogue{{Name: "uptime", Definition: "d", Effect: model.FixedEffect(model.Destroy)}}}
	if got := s.Add(Button{Command: "uptime @web"}); got != "Destructive: run uptime @web" {
		t.Error(got)
	}
}

func TestCutLabelsDifferAndKeepTheirWarningAndCluster(t *testing.T) {
	var s Set
	seen := map[string]bool{}
	for _, file := range []string{"a", "b", "c"} {
		got := s.Add(Button{Command: "import node /" + strings.Repeat("long/", 20) + file + ".tgz @prod", Here: "staging"})
		if seen[got] || utf8.RuneCountInString(got) > maxLabel || !strings.HasPrefix(got, "Destructive") || !strings.Contains(got, "@prod") {
			t.Error(got)
		}
		seen[got] = true
	}
}
