// Once starts a package's test binary without the tests that `make check` doesn't need again. It is a program for `go test -exec`:
//
//	once [-passed GLOB] [-later FILE] BINARY [ARG…]
//
// The files of -passed have what `go test -json` has printed in earlier runs. The file of -later is like test/before_release.txt.
package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
)

func main() {
	passed := flag.String("passed", os.DevNull, "leave out the tests that have passed in these outputs of go test -json")
	later := flag.String("later", os.DevNull, "leave out the tests of this list")
	flag.Parse()
	log.SetFlags(0)
	if flag.NArg() == 0 {
		log.Fatal("once: name a test binary, as go test -exec does")
	}
	skipped, err := leftOut(*passed, *later)
	if err != nil {
		log.Fatal("once: ", err)
	}
	argv := slices.Insert(flag.Args(), 1, "-test.skip="+skipPattern(skipped))
	log.Fatal("once: ", syscall.Exec(argv[0], argv, os.Environ()))
}

// leftOut returns the tests to leave out of the package in the working directory.
func leftOut(passedFiles, laterFile string) ([]string, error) {
	printed, err := exec.CommandContext(context.Background(), "go", "list", "-e", "-find", "-tags=full", ".").Output()
	if err != nil {
		return nil, fmt.Errorf("finding the package: %w", err)
	}
	pkg := string(bytes.TrimSpace(printed))
	list, err := os.ReadFile(laterFile)
	if err != nil {
		return nil, err
	}
	tests := listed(string(list), pkg)
	files, err := filepath.Glob(passedFiles)
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		events, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		done, err := finished(events, pkg)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		tests = append(tests, done...)
	}
	return tests, nil
}
