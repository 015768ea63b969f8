// Suites runs the project's tests, and ends with a table of the results. The Makefile starts it in the project's root:
//
//	suites check [SUITE…]      What CI runs.
//	suites nightly [SUITE…]    Every test, with all its cases.
//	suites release [SUITE…]    Like nightly, but it records each result, and runs only what hasn't passed with this code.
//	suites status              Only the table of release.
//
// test/README.md describes the suites.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"regexp"
	"slices"
	"strings"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) < 2 || !slices.Contains([]string{"check", "nightly", "release", "status"}, os.Args[1]) {
		log.Fatal("usage: suites check|nightly|release|status [SUITE…]")
	}
	if err := run(context.Background(), os.Args[1], os.Args[2:]); err != nil {
		log.Fatal("suites: ", err)
	}
}

func run(ctx context.Context, mode string, names []string) error {
	packages, err := listPackages(ctx)
	if err != nil {
		return err
	}
	isNightly := mode != "check"
	all := suites(packages, isNightly)
	chosen, err := choose(all, names)
	if err != nil {
		return err
	}
	tests := &tester{packages: packages, isNightly: isNightly}
	r := &runner{test: tests.run, install: tests.install, out: os.Stdout}
	if mode == "release" || mode == "status" {
		r.record = &record{packages: packages}
	} else {
		all = chosen
	}
	if mode == "status" {
		return r.report(ctx, all)
	}
	if err := checkFlags(os.Getenv("GOFLAGS")); err != nil {
		return err
	}
	if os.Getuid() != 0 {
		return errors.New("the suites need root, to install programs and to boot test hosts; `make test` and `make lint` need none")
	}
	return r.finish(ctx, chosen, all)
}

var leavesTestsOut = regexp.MustCompile(`(?:^|\s)--?(?:test\.)?(run|skip|short|list|exec|overlay|n)\b`)

// checkFlags refuses the values of GOFLAGS with which a job could pass without its tests.
func checkFlags(flags string) error {
	if found := leavesTestsOut.FindStringSubmatch(flags); found != nil {
		return fmt.Errorf("remove -%s from GOFLAGS, because a suite has to run all its tests", found[1])
	}
	return nil
}

// choose returns the named suites in their usual order. Without names, it returns all.
func choose(all []suite, names []string) (chosen []suite, err error) {
	var known []string
	for _, s := range all {
		known = append(known, s.name)
		if len(names) == 0 || slices.Contains(names, s.name) {
			chosen = append(chosen, s)
		}
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("there is no suite %q at this level: choose from %s", name, strings.Join(known, ", "))
		}
	}
	return chosen, nil
}
