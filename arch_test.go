package alsbot

import (
	"encoding/json"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// below lists, for each room, the rooms that it may import. What is not
// listed is refused, so a new room has to be entered here.
var below = map[string][]string{
	"alsbot":                   nil,
	"alsbot/crashpoint":        nil,
	"alsbot/als":               {"alsbot/als/kato", "alsbot/als/state", "alsbot/backups"},
	"alsbot/backups":           {"alsbot/als/kato"},
	"alsbot/als/kato":          nil,
	"alsbot/als/state":         nil,
	"alsbot/als/when":          {"alsbot/internal/calendar"},
	"alsbot/config":            {"alsbot/internal/calendar"},
	"alsbot/internal/calendar": nil,
	"alsbot/copies":            {"alsbot/als", "alsbot/backups", "alsbot/config", "alsbot/store"},
	"alsbot/copies/s3test":     {"alsbot/config"}, // for tests
	"alsbot/executor":          {"alsbot/crashpoint"},
	"alsbot/store":             {"alsbot/crashpoint"},
	"alsbot/store/etcd":        {"alsbot/store"},
	"alsbot/store/etcdtest":    nil, // for tests
	"alsbot/store/storetest":   {"alsbot/store"},
	"alsbot/runs":              {"alsbot/als", "alsbot/backups", "alsbot/store"},
	"alsbot/report":            {"alsbot/als", "alsbot/als/when", "alsbot/backups", "alsbot/als/kato", "alsbot/config", "alsbot/runs", "alsbot/store"},
	"alsbot/internal/gate":     {"alsbot/als", "alsbot/config", "alsbot/runs"},
	"alsbot/internal/followup": {"alsbot/als", "alsbot/backups", "alsbot/config", "alsbot/runs", "alsbot/store"},
	"alsbot/jobs":              {"alsbot/als", "alsbot/als/when", "alsbot/backups", "alsbot/als/kato", "alsbot/config", "alsbot/copies", "alsbot/executor", "alsbot/internal/followup", "alsbot/internal/gate", "alsbot/report", "alsbot/runs", "alsbot/store"},
	"alsbot/upkeep/enginetest": {"alsbot/config", "alsbot/executor", "alsbot/jobs", "alsbot/runs", "alsbot/store", "alsbot/sim/direct", "alsbot/sim/node", "alsbot/upkeep"}, // for tests
	"alsbot/upkeep":            {"alsbot/als", "alsbot/backups", "alsbot/als/kato", "alsbot/config", "alsbot/copies", "alsbot/executor", "alsbot/internal/followup", "alsbot/jobs", "alsbot/report", "alsbot/runs", "alsbot/store"},
	"alsbot/notify":            {"alsbot/als", "alsbot/config", "alsbot/runs", "alsbot/store"},
	"alsbot/bot":               {"alsbot/crashpoint", "alsbot/als", "alsbot/als/kato", "alsbot/config", "alsbot/jobs", "alsbot/report", "alsbot/runs", "alsbot/store"},
	"alsbot/app":               {"alsbot/als", "alsbot/backups", "alsbot/als/kato", "alsbot/bot", "alsbot/config", "alsbot/copies", "alsbot/executor", "alsbot/jobs", "alsbot/notify", "alsbot/report", "alsbot/runs", "alsbot/store", "alsbot/store/etcd", "alsbot/upkeep"},
	"alsbot/cmd/alsbot":        {"alsbot/als", "alsbot/als/kato", "alsbot/app", "alsbot/config", "alsbot/copies", "alsbot/executor", "alsbot/jobs", "alsbot/report", "alsbot/runs", "alsbot/store", "alsbot/upkeep"},
	"alsbot/cmd/alsdemo":       {"alsbot/als", "alsbot/app", "alsbot/config", "alsbot/jobs", "alsbot/store", "alsbot/sim/node", "alsbot/sim/scene", "alsbot/sim/workspace"},
	"alsbot/sim/direct":        {"alsbot/config", "alsbot/executor", "alsbot/sim/node"},
	"alsbot/sim/node":          nil,
	"alsbot/sim/node/simnode":  {"alsbot/sim/node"},
	"alsbot/sim/scene":         {"alsbot/sim/node", "alsbot/sim/workspace"},
	"alsbot/sim/workspace":     nil,
	"alsbot/sim/bubble":        {"alsbot/app", "alsbot/config", "alsbot/executor", "alsbot/jobs", "alsbot/runs", "alsbot/sim/direct", "alsbot/sim/node", "alsbot/sim/scene", "alsbot/sim/workspace", "alsbot/store"},
	"alsbot/sim/week":          nil, // tests only
	"alsbot/faults":            nil, // tests only
	"alsbot/bench":             nil, // tests only
	"alsbot/deploy":            nil, // tests only
	"alsbot/releases":          nil, // tests only
}

type listed struct {
	ImportPath string
	Imports    []string
	Deps       []string
}

func list(t *testing.T, args ...string) []listed {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", append([]string{"list", "-json=ImportPath,Imports,Deps"}, args...)...).Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	var pkgs []listed
	for dec := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p listed
		if err := dec.Decode(&p); err == io.EOF {
			return pkgs
		} else if err != nil {
			t.Fatal(err)
		}
		pkgs = append(pkgs, p)
	}
}

func TestImportsRunDownwards(t *testing.T) {
	for _, p := range list(t, "./...") {
		allowed, known := below[p.ImportPath]
		if !known {
			t.Errorf("%s is a new room: enter it in the table of arch_test.go", p.ImportPath)
		}
		for _, imp := range p.Imports {
			if strings.HasPrefix(imp, "alsbot/") && !slices.Contains(allowed, imp) {
				t.Errorf("%s imports %s, which does not lie below it", p.ImportPath, imp)
			}
		}
	}
}

func TestTheProductLinksWhatItNeeds(t *testing.T) {
	for _, p := range list(t, "./cmd/alsbot") {
		for _, d := range p.Deps {
			if strings.HasPrefix(d, "alsbot/sim") {
				t.Errorf("cmd/alsbot links %s", d)
			}
		}
	}
	// A template finds methods by their names, so the linker keeps them all: 6 MiB more. These execute none for alsbot.
	idle := []string{"html/template", "github.com/spf13/cobra", "github.com/wneessen/go-mail"}
	for _, p := range list(t, "-tags=grpcnotrace", "-deps", "./cmd/alsbot") {
		templates := slices.Contains(p.Imports, "text/template") || slices.Contains(p.Imports, "html/template")
		if templates && !slices.Contains(idle, p.ImportPath) {
			t.Errorf("%s imports a template package", p.ImportPath)
		}
	}
}

func TestALSIsPure(t *testing.T) {
	for _, p := range list(t, "./als") {
		for _, banned := range []string{"net", "net/http", "os", "os/exec"} {
			if slices.Contains(p.Imports, banned) {
				t.Errorf("als is pure and imports %s", banned)
			}
		}
	}
}
