package bot_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The sentences that people read are in the text.go of each package, where it is easy to keep them consistent.
func TestTextsAreInOnePlace(t *testing.T) {
	shows := []string{"text", "bold", "header", "context", "plainText", "button", "inputBlock", "Note"}
	sentence := regexp.MustCompile(`[a-z']+ [a-z']+ [a-z']+`)
	files, _ := filepath.Glob("*.go")
	below, err := filepath.Glob("*/*.go")
	if files = append(files, below...); err != nil || len(files) < 80 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		if filepath.Base(file) == "text.go" || strings.HasSuffix(file, "_test.go") {
			continue
		}
		set := token.NewFileSet()
		tree, err := parser.ParseFile(set, file, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(tree, func(n ast.Node) bool {
			call, ok := n.(*ast.CallExpr)
			if !ok || !slices.Contains(shows, called(call.Fun)) {
				return true
			}
			for _, arg := range call.Args {
				ast.Inspect(arg, func(n ast.Node) bool {
					if text, ok := n.(*ast.BasicLit); ok && sentence.MatchString(strings.ToLower(text.Value)) {
						t.Errorf("%s: %s belongs in text.go", set.Position(text.Pos()), text.Value)
					}
					return true
				})
			}
			return true
		})
	}
}

func called(fun ast.Expr) string {
	switch f := fun.(type) {
	case *ast.Ident:
		return f.Name
	case *ast.SelectorExpr:
		return f.Sel.Name
	}
	return ""
}
