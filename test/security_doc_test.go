package test

import (
	"fmt"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

var (
	namedTest   = regexp.MustCompile("`([a-z0-9/]+)\\.((?:Test|Fuzz)[A-Za-z0-9]+)`")
	namedFault  = regexp.MustCompile(`\bF\d{2}b?\b`)
	namedScript = regexp.MustCompile("`(test/testdata/[a-z0-9_]+\\.txtar)`")
	threatRow   = regexp.MustCompile(`(?m)^\| [A-Z].*$`)
)

// Every test, fault and script that docs/security.md names exists, and each of
// its threats has one.
func TestSecurityDocument(t *testing.T) {
	doc := read(t, "docs/security.md")
	tests := map[string]string{} // the tests of a package, as source
	for _, m := range namedTest.FindAllStringSubmatch(doc, -1) {
		dir, name := m[1], m[2]
		if _, ok := tests[dir]; !ok {
			tests[dir] = sourceOfTests(t, dir)
		}
		if !strings.Contains(tests[dir], "\nfunc "+name+"(") {
			t.Errorf("package %s has no %s", dir, name)
		}
	}
	faults := read(t, "test/faults/list_test.go")
	for _, id := range namedFault.FindAllString(doc, -1) {
		if !strings.Contains(faults, fmt.Sprintf("{id: %q", id)) {
			t.Errorf("the fault list has no %s", id)
		}
	}
	for _, m := range namedScript.FindAllStringSubmatch(doc, -1) {
		read(t, m[1])
	}
	rows := threatRow.FindAllString(doc, -1)
	for _, row := range rows {
		if !namedTest.MatchString(row) && !namedFault.MatchString(row) && !namedScript.MatchString(row) {
			t.Errorf("it names no test: %s", row)
		}
	}
	if len(rows) < 20 {
		t.Errorf("only %d threats were read", len(rows))
	}
}

func sourceOfTests(t *testing.T, dir string) string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), "_test.go") {
			all.WriteString(read(t, path.Join(dir, e.Name())))
		}
	}
	return all.String()
}
