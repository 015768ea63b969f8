package test

import (
	"encoding/json"
	"io"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"
)

const (
	module      = "alsbot/"
	importTable = "test/imports.txt"
)

// allowedImports reads the import table: for each package, the packages that it may import.
func allowedImports(t *testing.T) map[string][]string {
	t.Helper()
	table := map[string][]string{}
	for line := range strings.Lines(read(t, importTable)) {
		line, _, _ = strings.Cut(line, "#")
		if pkg, imports, ok := strings.Cut(line, ":"); ok {
			table[pkg] = append(table[pkg], strings.Fields(imports)...)
		}
	}
	return table
}

// matches reports whether one of the patterns covers a package. The pattern "x/..." covers x and every package below it.
func matches(pkg string, patterns ...string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		tree, isTree := strings.CutSuffix(pattern, "/...")
		return pkg == tree || isTree && strings.HasPrefix(pkg, tree+"/")
	})
}

// listed is a package as `go list` describes it.
type listed struct {
	ImportPath string
	Imports    []string
	Deps       []string
}

// name returns the package's path within the module, which is "." for the root.
func (p listed) name() string { return path.Clean(strings.TrimPrefix(p.ImportPath+"/", module)) }

// ownImports returns the names of the packages of this module that p imports.
func (p listed) ownImports() (names []string) {
	for _, imported := range p.Imports {
		if name, ok := strings.CutPrefix(imported, module); ok {
			names = append(names, name)
		}
	}
	return names
}

func list(t *testing.T, args ...string) []listed {
	t.Helper()
	args = append([]string{"list", "-json=ImportPath,Imports,Deps"}, args...)
	out, err := exec.CommandContext(t.Context(), "go", args...).Output()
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
	table := allowedImports(t)
	for _, p := range list(t, "./...") {
		var allowed []string
		known := false
		for pattern, imports := range table {
			if matches(p.name(), pattern) {
				allowed, known = append(allowed, imports...), true
			}
		}
		if !known {
			t.Errorf("%s is a new package: give it a line in %s", p.name(), importTable)
		}
		for _, imported := range p.ownImports() {
			if !matches(imported, allowed...) {
				t.Errorf("%s imports %s, which %s does not allow", p.name(), imported, importTable)
			}
		}
	}
}

// The rooms of jobs and bot are private: other packages import only the faces.
func TestOthersImportOnlyTheFaces(t *testing.T) {
	faces := []string{"jobs", "jobs/reply", "bot"}
	for _, p := range list(t, "./...") {
		for _, imported := range p.ownImports() {
			for _, house := range []string{"jobs/...", "bot/..."} {
				if matches(imported, house) && !matches(p.name(), house) && !matches(imported, faces...) {
					t.Errorf("%s imports the room %s, and may import only %s", p.name(), imported, strings.Join(faces, ", "))
				}
			}
		}
	}
}

func TestTheProductLinksWhatItNeeds(t *testing.T) {
	for _, p := range list(t, "./cmd/alsbot") {
		for _, d := range p.Deps {
			if matches(d, module+"sim/...", module+"test/...") {
				t.Errorf("cmd/alsbot links %s", d)
			}
		}
	}
}

// The catalogue, and every package that it is made of, uses no network and no files.
func TestTheOperationsArePure(t *testing.T) {
	for _, p := range list(t, "-deps", "./als/...") {
		if !strings.HasPrefix(p.ImportPath, module) {
			continue
		}
		for _, banned := range []string{"net", "net/http", "os", "os/exec"} {
			if slices.Contains(p.Imports, banned) {
				t.Errorf("%s has to be pure, and imports %s", p.name(), banned)
			}
		}
	}
}
