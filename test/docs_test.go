package test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode"
)

func documents(t *testing.T) []string {
	t.Helper()
	top, _ := filepath.Glob("*.md") // Glob fails only for a wrong pattern.
	entrances, _ := filepath.Glob("docs/*.md")
	pages, _ := filepath.Glob("docs/*/*.md")
	ofTests, _ := filepath.Glob("test/*.md")
	ofBench, _ := filepath.Glob("test/bench/*.md")
	return slices.Concat(top, entrances, pages, ofTests, ofBench)
}

var (
	link    = regexp.MustCompile(`\]\(([^()\s]+)\)`)
	heading = regexp.MustCompile(`(?m)^#{1,6} +(.+?) *$`)
)

// anchor returns the anchor that GitHub gives a heading.
func anchor(text string) string {
	return strings.Map(func(c rune) rune {
		switch {
		case c == ' ':
			return '-'
		case c == '-', c == '_', unicode.IsLetter(c), unicode.IsDigit(c):
			return unicode.ToLower(c)
		}
		return -1
	}, text)
}

// Each folder and file that the pages for developers name exists.
func TestPathsForDevelopersExist(t *testing.T) {
	path := regexp.MustCompile("(?:`|\\./)((?:app|bot|cmd|executor|internal|jobs|scripts|sim|store|test)/[\\w/.-]*\\w)[` ]")
	ofTheExample := []string{"internal/ops/status/linux.go", "test/testdata/linux.txtar"}

	for _, page := range []string{"ARCHITECTURE.md", "CONTRIBUTING.md", "test/README.md"} {
		named := path.FindAllStringSubmatch(read(t, page), -1)
		if len(named) == 0 {
			t.Errorf("%s names no path", page)
		}
		for _, m := range named {
			if _, err := os.Stat(m[1]); err != nil && !slices.Contains(ofTheExample, m[1]) {
				t.Errorf("%s: %v", page, err)
			}
		}
	}
}

// docs/README.md lists every page of the manual, and gives each chapter the number and the title that the README does.
func TestTheContentsOfTheManual(t *testing.T) {
	const index = "docs/README.md"
	contents := read(t, index)
	for _, page := range documents(t) {
		if name, isInManual := strings.CutPrefix(page, "docs/"); isInManual && page != index && !strings.Contains(contents, "]("+name+")") {
			t.Errorf("%s doesn't list %s", index, page)
		}
	}
	// The groups of each pattern are a chapter's number, title and file.
	chapters := func(pattern, text string) (all []string) {
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
			all = append(all, strings.Join(m[1:], " "))
		}
		return slices.Sorted(slices.Values(all))
	}
	got := chapters(`\[(\d+)\. (.*?)\]\((.*?)\)`, contents)
	want := chapters(`(?m)^\| \[(\d+)\. (.*?)\]\(docs/(.*?)\)`, read(t, "README.md"))
	if len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("%s has the chapters\n%q\nand README.md has\n%q", index, got, want)
	}
}

// People name a page by its file, in a search and in a question. So no two pages have one name.
func TestEachPageHasItsOwnName(t *testing.T) {
	seen := map[string]string{}
	for _, page := range documents(t) {
		name := strings.ToLower(path.Base(page))
		if other, isTaken := seen[name]; isTaken && name != "readme.md" {
			t.Errorf("%s and %s have one name", other, page)
		}
		seen[name] = page
	}
}

// Every file and every anchor that a document links to exists.
func TestLinksOfDocuments(t *testing.T) { followLinks(t) }

func followLinks(t *testing.T) {
	t.Helper()
	for _, doc := range documents(t) {
		for _, m := range link.FindAllStringSubmatch(read(t, doc), -1) {
			file, part, _ := strings.Cut(m[1], "#")
			if strings.Contains(file, ":") { // https: and the like
				continue
			}
			if file = path.Join(path.Dir(doc), file); strings.HasPrefix(m[1], "#") {
				file = doc
			}
			if _, err := os.Stat(file); err != nil {
				t.Errorf("%s links to %s: %v", doc, m[1], err)
				continue
			}
			if part != "" && !slices.ContainsFunc(heading.FindAllStringSubmatch(read(t, file), -1), func(h []string) bool { return anchor(h[1]) == part }) {
				t.Errorf("%s links to %s, and %s has no such heading", doc, m[1], file)
			}
		}
	}
}

var (
	// quotation matches a message of alsbot in a document. An ellipsis stands for a part that varies.
	quotation = regexp.MustCompile(`“([^”]*)”`)
	// fencedBlock matches an example, in which quotation marks are part of the output.
	fencedBlock = regexp.MustCompile("(?s)```.*?```")
)

// Every message that the pages about problems quote is in the source, word for word.
func TestQuotedMessages(t *testing.T) {
	said := sentences(t)
	for doc, least := range map[string]int{"docs/troubleshooting.md": 60, "docs/reference/replicas.md": 5} {
		text := fencedBlock.ReplaceAllString(read(t, doc), "")
		quotes := quotation.FindAllStringSubmatch(text, -1)
		if len(quotes) < least || len(quotes) != strings.Count(text, "“") {
			t.Errorf("%s has %d whole quotations and %d opening marks, want at least %d of both", doc, len(quotes), strings.Count(text, "“"), least)
		}
		for _, m := range quotes {
			quote := strings.Join(strings.Fields(m[1]), " ") // A quotation may continue on the next line.
			words := regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(quote), "…", ".*"))
			if !slices.ContainsFunc(said, words.MatchString) {
				t.Errorf("%s quotes %q, which isn't in the source", doc, quote)
			}
		}
	}
}

// Every page that the program, its packages or its examples name exists.
func TestPagesThatAreNamedExist(t *testing.T) {
	named := strings.Fields(sh(t, `grep -rhoE 'docs/[a-z/-]+\.md' --exclude='*.md' --exclude='*_test.go' \
		app bot cmd deploy internal jobs scripts store config.example.yaml Makefile`))
	if len(named) < 50 {
		t.Errorf("only %d pages are named", len(named))
	}
	for _, page := range named {
		if _, err := os.Stat(page); err != nil {
			t.Error(err)
		}
	}
}

// sentences returns the strings of the product's source; those joined by + are
// one.
func sentences(t *testing.T) (all []string) {
	t.Helper()
	err := filepath.WalkDir(".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && slices.Contains([]string{".git", "sim", "test"}, name) {
			return fs.SkipDir
		}
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(f, func(n ast.Node) bool {
			e, ok := n.(ast.Expr)
			s := ""
			if ok {
				s = joined(e)
			}
			if s != "" {
				all = append(all, s)
			}
			return s == ""
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// joined returns a string literal, or several with what is put between them as
// an ellipsis; "" for anything else.
func joined(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		if s, err := strconv.Unquote(e.Value); err == nil && e.Kind == token.STRING {
			return s
		}
	case *ast.BinaryExpr:
		if left, right := joined(e.X), joined(e.Y); e.Op == token.ADD && left+right != "" {
			return left + right
		}
	}
	return ""
}

// The config in docs/guide/als-and-stackato.md and config.example.yaml name the same files.
func TestTheFirstConfigHasThePathsOfTheExample(t *testing.T) {
	example := read(t, "config.example.yaml")
	config := regexp.MustCompile("(?s)```yaml\n.*?```").FindString(read(t, "docs/guide/als-and-stackato.md"))
	paths := regexp.MustCompile(`(?:identity_file|known_hosts): \S+`).FindAllString(config, -1)
	if len(paths) != 2 {
		t.Errorf("docs/guide/als-and-stackato.md names %q", paths)
	}
	for _, path := range paths {
		if !strings.Contains(example, path+"\n") {
			t.Errorf("config.example.yaml has no %s", path)
		}
	}
}
