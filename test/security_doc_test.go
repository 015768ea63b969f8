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
	// threatForm matches the text below a threat's heading: how the threat is met, and then its tests.
	threatForm = regexp.MustCompile(`(?s)^\s*\S.*\.\n\nTests: (.*)`)
)

const threatsPage = "test/threats.md"

// Every test, fault and script that test/threats.md lists exists. Each threat
// says how it is met, and has at least one of them.
func TestSecurityDocument(t *testing.T) {
	doc := read(t, threatsPage)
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
	faults := read(t, "test/system/faults/list_test.go")
	for _, id := range namedFault.FindAllString(doc, -1) {
		if !strings.Contains(faults, fmt.Sprintf("{id: %q", id)) {
			t.Errorf("the fault list has no %s", id)
		}
	}
	for _, m := range namedScript.FindAllStringSubmatch(doc, -1) {
		read(t, m[1])
	}
	threats := strings.Split(doc, "\n### ")[1:]
	for _, threat := range threats {
		title, text, _ := strings.Cut(threat, "\n")
		m := threatForm.FindStringSubmatch(text)
		if m == nil {
			t.Errorf("%q needs a paragraph on how it is met, and then one that begins with \"Tests:\"", title)
		} else if !namedTest.MatchString(m[1]) && !namedFault.MatchString(m[1]) && !namedScript.MatchString(m[1]) {
			t.Errorf("%q has no test", title)
		}
	}
	if len(threats) < 30 {
		t.Errorf("only %d threats were read", len(threats))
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
