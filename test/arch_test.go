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
	floorList = "test/imports.txt"
)

// house is a folder whose subfolders stand on floors. Each floor lists its folders, and the top floor comes first.
type house struct {
	folder string
	floors [][]string
}

// houses reads the list of floors. The first house is the module.
func houses(t *testing.T) []house {
	t.Helper()
	all := []house{{folder: "."}}
	for line := range strings.Lines(read(t, floorList)) {
		line, _, _ = strings.Cut(line, "#")
		switch folders := strings.Fields(line); {
		case len(folders) == 0:
		case strings.HasPrefix(line, "["):
			all = append(all, house{folder: strings.Trim(folders[0], "[]")})
		default:
			last := &all[len(all)-1]
			last.floors = append(last.floors, folders)
		}
	}
	return all
}

func (h house) has(pkg string) bool { return h.folder == "." || matches(pkg, h.folder+"/...") }

// find returns the innermost listed folder that has a package, and its floor, counted from the top. The folder is "" if there is none.
func (h house) find(pkg string) (folder string, floor int) {
	for i, folders := range h.floors {
		for _, name := range folders {
			full := path.Join(h.folder, name)
			hasIt := pkg == full || name != "." && matches(pkg, full+"/...")
			if hasIt && len(full) > len(folder) {
				folder, floor = full, i
			}
		}
	}
	return folder, floor
}

// objections returns what is wrong with the place of a package in a house, and with its imports.
func (h house) objections(pkg string, imports []string) (wrong []string) {
	if !h.has(pkg) {
		return nil
	}
	own, ownFloor := h.find(pkg)
	if own == "" {
		return []string{pkg + " is in a new folder: give it a floor in " + floorList}
	}
	for _, imported := range imports {
		if folder, floor := h.find(imported); h.has(imported) && folder != own && floor <= ownFloor {
			wrong = append(wrong, pkg+" imports "+imported+", which isn't on a lower floor of "+floorList)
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
	for _, h := range houses(t) {
		for _, p := range packages {
			for _, wrong := range h.objections(p.name(), p.ownImports()) {
				t.Error(wrong)
			}
		}
	}
}

func TestTheFloorsRefuseWhatCouldCloseACircle(t *testing.T) {
	for _, c := range []struct{ why, pkg, imported string }{
		{"upwards", "internal/text/prose", "internal/config"},
		{"sideways", "internal/gate", "internal/present/runview"},
		{"to the folder around it", "jobs/queue", "jobs"},
		{"a higher room", "jobs/queue", "jobs/planner"},
		{"another family", "internal/ops/logs", "internal/ops/status"},
		{"a folder without a floor", "internal/util", "internal/text/prose"},
	} {
		objects := func(h house) bool { return len(h.objections(c.pkg, []string{c.imported})) > 0 }
		if !slices.ContainsFunc(houses(t), objects) {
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
	for _, folder := range slices.Concat(houses(t)[0].floors...) {
		isRig := folder != "test" && strings.HasSuffix(folder, "test")
		if folder != "." && !isRig {
			listed = append(listed, folder)
		}
	}

	if !slices.Equal(shown, listed) {
		t.Errorf("ARCHITECTURE.md shows the folders\n%s\nand %s has\n%s", shown, floorList, listed)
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
