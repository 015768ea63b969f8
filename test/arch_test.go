package test

import (
	"encoding/json"
	"io"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	module    = "alsbot/"
	layerList = "test/imports.txt"
)

// stack is a folder whose subfolders lie in layers. Each layer lists its folders, and the top layer comes first.
type stack struct {
	folder string
	layers [][]string
}

// stacks reads the list of layers. The first stack is the module.
func stacks(t *testing.T) []stack {
	t.Helper()
	all := []stack{{folder: "."}}
	for line := range strings.Lines(read(t, layerList)) {
		line, _, _ = strings.Cut(line, "#")
		switch folders := strings.Fields(line); {
		case len(folders) == 0:
		case strings.HasPrefix(line, "["):
			all = append(all, stack{folder: strings.Trim(folders[0], "[]")})
		default:
			last := &all[len(all)-1]
			last.layers = append(last.layers, folders)
		}
	}
	return all
}

func (s stack) has(pkg string) bool { return s.folder == "." || matches(pkg, s.folder+"/...") }

// find returns the innermost listed folder that has a package, and its layer, counted from the top. The folder is "" if there is none.
func (s stack) find(pkg string) (folder string, layer int) {
	for i, folders := range s.layers {
		for _, name := range folders {
			full := path.Join(s.folder, name)
			hasIt := pkg == full || name != "." && matches(pkg, full+"/...")
			if hasIt && len(full) > len(folder) {
				folder, layer = full, i
			}
		}
	}
	return folder, layer
}

// objections returns what is wrong with the place of a package in a stack, and with its imports.
func (s stack) objections(pkg string, imports []string) (wrong []string) {
	if !s.has(pkg) {
		return nil
	}
	own, ownLayer := s.find(pkg)
	if own == "" {
		return []string{pkg + " is in a new folder: give it a layer in " + layerList}
	}
	for _, imported := range imports {
		if folder, layer := s.find(imported); s.has(imported) && folder != own && layer <= ownLayer {
			wrong = append(wrong, pkg+" imports "+imported+", which isn't in a lower layer of "+layerList)
		}
	}
	return wrong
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
	packages := list(t, "-tags", "full", "./...")
	for _, s := range stacks(t) {
		for _, p := range packages {
			for _, wrong := range s.objections(p.name(), p.ownImports()) {
				t.Error(wrong)
			}
		}
	}
}

func TestTheLayersRefuseWhatCouldCloseACircle(t *testing.T) {
	for _, c := range []struct{ why, pkg, imported string }{
		{"upwards", "internal/text/prose", "internal/config"},
		{"sideways", "internal/gate", "internal/present/runview"},
		{"to the folder around it", "jobs/queue", "jobs"},
		{"a higher layer within a folder", "jobs/queue", "jobs/planner"},
		{"another family", "internal/ops/logs", "internal/ops/status"},
		{"a folder without a layer", "internal/util", "internal/text/prose"},
	} {
		objects := func(s stack) bool { return len(s.objections(c.pkg, []string{c.imported})) > 0 }
		if !slices.ContainsFunc(stacks(t), objects) {
			t.Errorf("%s: %s may import %s", c.why, c.pkg, c.imported)
		}
	}
}

func TestTheArchitectureShowsTheLayers(t *testing.T) {
	var shown []string
	for _, row := range regexp.MustCompile(`(?m)^    ([a-z/]+)/  +\S`).FindAllStringSubmatch(read(t, "ARCHITECTURE.md"), -1) {
		shown = append(shown, row[1])
	}

	// The tree leaves out the module's own package, and the rigs for tests that are below other folders.
	var listed []string
	for _, folder := range slices.Concat(stacks(t)[0].layers...) {
		isRig := folder != "test" && strings.HasSuffix(folder, "test")
		if folder != "." && !isRig {
			listed = append(listed, folder)
		}
	}

	if !slices.Equal(shown, listed) {
		t.Errorf("ARCHITECTURE.md shows the folders\n%s\nand %s has\n%s", shown, layerList, listed)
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
	for _, p := range list(t, "-deps", "./internal/ops/grammar", "./internal/ops/verdicts", "./internal/ops/work") {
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
