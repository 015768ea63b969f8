// Package test checks the repository as a whole: its imports, its documents and its release scripts.
// The folders below it hold the suites that drive the whole program.
package test

import (
	"log"
	"os"
	"testing"
)

// TestMain runs the tests in the root of the repository, so that their paths read like those in the documents.
func TestMain(m *testing.M) {
	if err := os.Chdir(".."); err != nil {
		log.Fatal(err)
	}
	m.Run()
}

func read(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Error(err)
	}
	return string(b)
}
