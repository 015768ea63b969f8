package releases

import (
	"cmp"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// releasedAPI lists the exported Go names of all releases, one a line, each with its type. Lines are added and never removed.
const releasedAPI = "api.txt"

// unshipped matches the packages that promise nothing to other programs.
var unshipped = regexp.MustCompile(`/(internal|cmd|sim|test|faults|bench|releases|deploy|[a-z0-9]+test)(/|$)`)

// A program that compiled against the packages of a release still compiles.
func TestNoGoNameIsLost(t *testing.T) {
	now, interfaces := exportedNames(t)
	aliases := renamingAliases(t)
	released := map[string]string{}
	for _, line := range lines(t, releasedAPI) {
		name, was, _ := strings.Cut(line, " ")
		released[name] = was
		if is, ok := now[name]; !ok {
			t.Errorf("%s is lost. It was: %s", name, was)
		} else if is != was && is != withoutAliases(was, aliases) {
			t.Errorf("%s has changed from %s to %s. Keep it, and add a new name beside it", name, was, is)
		}
	}
	for name := range now {
		if owner := strings.TrimSuffix(name, path.Ext(name)); interfaces[owner] && released[owner] != "" && released[name] == "" {
			t.Errorf("%s is new in a released interface, which the types of other programs then no longer implement", name)
		}
	}
}

// A name outside an internal folder can never be taken back, so nobody may add one by accident.
func TestEveryGoNameIsPromisedOnPurpose(t *testing.T) {
	now, _ := exportedNames(t)
	for _, line := range lines(t, releasedAPI) {
		name, _, _ := strings.Cut(line, " ")
		delete(now, name)
	}
	for _, name := range slices.Sorted(maps.Keys(now)) {
		t.Errorf("this name is new, perhaps through an alias. Hide it, or promise it for ever with this line in %s:\n%s %s",
			releasedAPI, name, now[name])
	}
}

// renamingAliases maps the exported aliases to the types that they stand for, both as bareType writes them.
func renamingAliases(t *testing.T) map[string]string {
	t.Helper()
	aliases := map[string]string{}
	for _, pkg := range shippedPackages(t) {
		for _, name := range pkg.Scope().Names() {
			object, isType := pkg.Scope().Lookup(name).(*types.TypeName)
			if !isType || !object.IsAlias() || !object.Exported() {
				continue
			}
			if target := bareType(types.Unalias(object.Type())); target != strings.ToLower(name) {
				aliases[strings.ToLower(name)] = target
			}
		}
	}
	return aliases
}

// withoutAliases writes a released type with the types that its aliases stand for. To a caller, both are the same type.
func withoutAliases(released string, aliases map[string]string) string {
	return regexp.MustCompile(`\w+`).ReplaceAllStringFunc(released, func(name string) string { return cmp.Or(aliases[name], name) })
}

// lines returns the lines of a file that has at least one.
func lines(t *testing.T, file string) []string {
	t.Helper()
	return find(t, `(?m)^(.+)$`, text(t, file))
}

// exportedNames returns the type of every exported name, field and method of the shipped packages, and which names are
// interfaces that other programs can implement. Names begin with "alsbot", whatever the module's path is.
func exportedNames(t *testing.T) (names map[string]string, interfaces map[string]bool) {
	t.Helper()
	names, interfaces = map[string]string{}, map[string]bool{}
	for folder, pkg := range shippedPackages(t) {
		for _, name := range pkg.Scope().Names() {
			if !token.IsExported(name) {
				continue
			}
			object, full := pkg.Scope().Lookup(name), "alsbot"+folder+"."+name
			if _, ok := object.(*types.TypeName); !ok {
				names[full] = bareType(object.Type())
				continue
			}
			names[full], interfaces[full] = "type", types.IsInterface(object.Type())
			for _, member := range members(types.Unalias(object.Type())) {
				if member.Exported() {
					names[full+"."+member.Name()] = bareType(member.Type())
				} else {
					interfaces[full] = false
				}
			}
		}
	}
	return names, interfaces
}

// shippedPackages loads the compiler's view of the shipped packages. The keys are their paths below the module, such as "/store".
func shippedPackages(t *testing.T) map[string]*types.Package {
	t.Helper()
	list := func(args ...string) []string {
		var complaints strings.Builder
		cmd := exec.CommandContext(t.Context(), "go", append([]string{"list"}, args...)...)
		cmd.Dir, cmd.Stderr = "../..", &complaints
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("go list: %v\n%s", err, &complaints)
		}
		return strings.Split(strings.TrimSpace(string(out)), "\n")
	}
	module := list("-m")[0]
	var shipped []string
	for _, pkg := range list("./...") {
		if !unshipped.MatchString(strings.TrimPrefix(pkg, module)) {
			shipped = append(shipped, pkg)
		}
	}
	compiled := map[string]string{}
	for _, line := range list(append([]string{"-export", "-deps", "-f", "{{.ImportPath}} {{.Export}}"}, shipped...)...) {
		pkg, file, _ := strings.Cut(line, " ")
		compiled[pkg] = file
	}
	from := importer.ForCompiler(token.NewFileSet(), "gc", func(pkg string) (io.ReadCloser, error) { return os.Open(compiled[pkg]) })
	all := map[string]*types.Package{}
	for _, name := range shipped {
		pkg, err := from.Import(name)
		if err != nil {
			t.Fatal(err)
		}
		all[strings.TrimPrefix(name, module)] = pkg
	}
	return all
}

// structFields returns the fields of a struct, with those that it gets from embedded structs.
func structFields(t types.Type) (all []types.Object) {
	if pointer, ok := t.(*types.Pointer); ok {
		t = pointer.Elem()
	}
	s, ok := t.Underlying().(*types.Struct)
	if !ok {
		return nil
	}
	for field := range s.Fields() {
		if field.Embedded() { // These come first, so that a field of the same name in the outer struct replaces them.
			all = append(structFields(field.Type()), all...)
		}
		all = append(all, field)
	}
	return all
}

// members returns the fields and methods of a type.
func members(t types.Type) []types.Object {
	all := structFields(t)
	if !types.IsInterface(t) {
		t = types.NewPointer(t)
	}
	for method := range types.NewMethodSet(t).Methods() {
		all = append(all, method.Obj())
	}
	return all
}

// bareType prints a type in lower case and without packages, so that a type that has moved and left an alias prints the same.
// A function is printed without the names of its parameters.
func bareType(t types.Type) string {
	signature, ok := t.(*types.Signature)
	if !ok {
		return strings.ToLower(types.TypeString(t, func(*types.Package) string { return "" }))
	}
	list := func(tuple *types.Tuple) string {
		var all []string
		for v := range tuple.Variables() {
			all = append(all, bareType(v.Type()))
		}
		return "(" + strings.Join(all, ", ") + ")"
	}
	return "func" + list(signature.Params()) + list(signature.Results())
}
