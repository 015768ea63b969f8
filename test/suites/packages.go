package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
)

// packages has what `go list` says of each package of the module, by its folder.
type packages map[string]listed

type listed struct {
	ImportPath                         string
	Module                             struct{ Path string }
	Imports, TestImports, XTestImports []string
	TestGoFiles, XTestGoFiles          []string
}

func listPackages(ctx context.Context) (packages, error) {
	const fields = "ImportPath,Module,Imports,TestImports,XTestImports,TestGoFiles,XTestGoFiles"
	printed, err := output(ctx, "go", "list", "-tags=full,nightly,vm", "-json="+fields, "./...")
	if err != nil {
		return nil, err
	}
	all := packages{}
	for decoder := json.NewDecoder(bytes.NewReader(printed)); decoder.More(); {
		var p listed
		if err := decoder.Decode(&p); err != nil {
			return nil, err
		}
		all[path.Join(".", strings.TrimPrefix(p.ImportPath, p.Module.Path))] = p
	}
	return all, nil
}

func output(ctx context.Context, program string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stderr = os.Stderr
	printed, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", cmd, err)
	}
	return printed, nil
}

// tested returns the folders of the packages that have tests.
func (all packages) tested() (dirs []string) {
	for dir, p := range all {
		if len(p.TestGoFiles)+len(p.XTestGoFiles) > 0 {
			dirs = append(dirs, dir)
		}
	}
	slices.Sort(dirs)
	return dirs
}

// usedBy returns the folders of all packages that are compiled into the tests of some packages.
func (all packages) usedBy(dirs []string) map[string]bool {
	used := map[string]bool{}
	var add func(module string, imports []string)
	add = func(module string, imports []string) {
		for _, imported := range imports {
			if dir, isOurs := strings.CutPrefix(imported, module+"/"); isOurs && !used[dir] {
				used[dir] = true
				add(module, all[dir].Imports)
			}
		}
	}
	for _, dir := range dirs {
		p := all[dir]
		add(p.Module.Path, slices.Concat([]string{p.ImportPath}, p.TestImports, p.XTestImports))
	}
	return used
}

// owner returns the folder of the nearest package above a file.
func (all packages) owner(file string) string {
	dir := path.Dir(file)
	for dir != "." && all[dir].ImportPath == "" {
		dir = path.Dir(dir)
	}
	return dir
}
