package test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// A line holds one thought. No linter of golangci-lint finds these two kinds of dense line, so this test does.
func TestNoLineHidesAnAssignment(t *testing.T) {
	positions := token.NewFileSet()
	for _, p := range list(t, "-deps", "./cmd/alsbot") {
		if !strings.HasPrefix(p.ImportPath, module) {
			continue
		}
		files, err := filepath.Glob(filepath.Join(p.name(), "*.go"))
		if err != nil || len(files) == 0 {
			t.Fatalf("%s has no files: %v", p.name(), err)
		}
		for _, name := range files {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			file, err := parser.ParseFile(positions, name, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for n := range ast.Preorder(file) {
				if problem := denseLine(n); problem != "" {
					t.Errorf("%s: %s", positions.Position(n.Pos()), problem)
				}
			}
		}
	}
}

// mostValues is how many values one statement may assign. Two allow a swap, or a pair that belongs together.
const mostValues = 2

// denseLine says what is wrong with a statement, or returns "".
func denseLine(n ast.Node) string {
	switch n := n.(type) {
	case *ast.AssignStmt:
		if len(n.Rhs) > mostValues {
			return "give each value an assignment of its own"
		}
	case *ast.IfStmt:
		assignment, ok := n.Init.(*ast.AssignStmt)
		if ok && assignment.Tok != token.DEFINE && !mentions(n.Cond, assignment.Lhs) {
			return "the condition doesn't test what the if assigns: put the assignment on its own line"
		}
	}
	return ""
}

// mentions reports whether a condition contains one of some variables.
func mentions(condition ast.Expr, variables []ast.Expr) bool {
	for n := range ast.Preorder(condition) {
		part, ok := n.(ast.Expr)
		if ok && slices.ContainsFunc(variables, func(v ast.Expr) bool { return types.ExprString(v) == types.ExprString(part) }) {
			return true
		}
	}
	return false
}
