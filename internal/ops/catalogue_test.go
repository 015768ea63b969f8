package ops_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/opstest"
)

func TestEachActionBelongsToAnOperation(t *testing.T) {
	var names []string
	for _, op := range ops.Operations {
		if model.ActionOf(op.Name) != (model.Action{}) {
			names = append(names, op.Name)
		}
	}

	want := []string{"patch install", "patch revert", "patch reset", "maintenance on", "maintenance off",
		"start", "stop", "restart", "role add", "role remove"}
	if !slices.Equal(names, want) {
		t.Errorf("these operations have an action: %q, want %q", names, want)
	}
}

func TestHelp(t *testing.T) {
	for _, topic := range []string{"patch install", "export cluster", "patch", "stop"} {
		text, err := grammar.Help(ops.Operations, " "+strings.ToUpper(topic)+" ")
		if err != nil {
			t.Fatal(err)
		}
		opstest.CheckGolden(t, "help-"+strings.ReplaceAll(topic, " ", "-")+".txt", text)
	}
	if _, err := grammar.Help(ops.Operations, "patch instal"); err == nil || !strings.Contains(err.Error(), "Did you mean `help patch install`") {
		t.Errorf("help for an unknown command: %v", err)
	}
}

func TestMarkdownNamesEveryCommand(t *testing.T) {
	doc := grammar.Markdown(ops.Operations)
	for _, op := range ops.Operations {
		op = op.OnKind(model.HostsCluster) // The section of a shared command begins with its form for plain hosts.
		if !strings.Contains(doc, "| ["+op.Name+"](#") || !strings.Contains(doc, "\n### "+op.Name+"\n\n    "+grammar.Usage(op)+"\n") {
			t.Errorf("%s is missing", op.Name)
		}
	}
}

// exportedVariables returns the exported variables of a family's file, as family.Name. A family exports no variables but its
// operations, and the list of checks for Nagios.
func exportedVariables(t *testing.T, file string) (names []string) {
	t.Helper()
	f, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
	opstest.Must(t, err)
	for _, decl := range f.Decls {
		g, ok := decl.(*ast.GenDecl)
		if !ok || g.Tok != token.VAR {
			continue
		}
		for _, spec := range g.Specs {
			for _, name := range spec.(*ast.ValueSpec).Names {
				if name.IsExported() && name.Name != "NagiosChecks" {
					names = append(names, f.Name.Name+"."+name.Name)
				}
			}
		}
	}
	return names
}

// Every declared operation is listed, and no name is listed twice.
func TestEveryOperationIsListed(t *testing.T) {
	catalogue, err := os.ReadFile("catalogue.go")
	opstest.Must(t, err)

	// The catalogue imports the packages that declare operations.
	declared := 2 // help and plan
	for _, family := range regexp.MustCompile(`"alsbot/internal/((?:backup|ops|patch).*)"`).FindAllSubmatch(catalogue, -1) {
		files, err := filepath.Glob("../" + string(family[1]) + "/*.go")
		opstest.Must(t, err)
		for _, file := range files {
			for _, name := range exportedVariables(t, file) {
				declared++
				if !strings.Contains(string(catalogue), "\n\t"+name+",\n") {
					t.Errorf("%s in %s is not on the list of operations", name, file)
				}
			}
		}
	}
	if declared != len(ops.Operations) {
		t.Errorf("%d operations are declared, and %d are listed", declared, len(ops.Operations))
	}

	names := map[string]bool{}
	for _, op := range ops.Operations {
		if names[op.Name] {
			t.Errorf("%s is listed twice", op.Name)
		}
		names[op.Name] = true
	}
}

// What monitoring knows of patches is out of date after these operations.
func TestOperationsSayWhatTheyChange(t *testing.T) {
	for _, op := range ops.Operations {
		changesPatches := (op.Family == "patch" || op.Family == "upgrade") && op.Effect(model.Request{Operation: op.Name}) != model.Read
		if slices.Contains(op.Changes, model.SubjectPatches) != changesPatches {
			t.Errorf("%s changes %v", op.Name, op.Changes)
		}
	}
}

func TestOperationsAreWhole(t *testing.T) {
	for _, op := range ops.Operations {
		if op.Name != strings.ToLower(op.Name) || op.Family == "" || op.Summary == "" || op.Example == "" || op.Effect == nil {
			t.Errorf("%s lacks name, family, summary, example or effect", op.Name)
			continue
		}
		if strings.HasSuffix(op.Summary, ".") || op.Summary[:1] != strings.ToLower(op.Summary[:1]) {
			t.Errorf("%s: summary is not lower case without a full stop: %q", op.Name, op.Summary)
		}
		if len(op.Summary) > 75 {
			t.Errorf("%s: Slack shows at most 75 characters beside an option: %q", op.Name, op.Summary)
		}
		for _, f := range op.Flags {
			if f.Kind == "" && f.Group == "" && len(f.Help) > 75 {
				t.Errorf("%s --%s: Slack shows at most 75 characters of an option: %q", op.Name, f.Name, f.Help)
			}
		}
		if op.Builtin != (op.Plan == nil) || op.Builtin != (op.Judge == nil) {
			t.Errorf("%s: an operation has a plan and a judge, alsbot's own command has neither", op.Name)
		}
		for i, p := range op.Params {
			if p.Many && i < len(op.Params)-1 || p.Help == "" {
				t.Errorf("%s: parameter %s", op.Name, p.Name)
			}
		}
		for _, f := range op.Flags {
			if f.Name == "reason" || f.Name == "cluster" || f.Help == "" {
				t.Errorf("%s: flag %s", op.Name, f.Name)
			}
		}
	}
}
