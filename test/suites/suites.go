package main

import (
	"path"
	"slices"
)

// suite is a kind of tests with a name.
type suite struct {
	name   string
	lane   lane
	atOnce int // atOnce is how many jobs run side by side. Zero means one.
	jobs   []job
}

// lane says what may run beside a suite.
type lane int

const (
	// first runs alone, before anything is installed. If it fails, nothing else runs.
	first lane = iota
	// foreground has the suites that meet alsbot's real deadlines, one after the other.
	foreground
	// background has the suites that no load can fail. They get the processor time that the foreground leaves.
	background
	// last has the suites that need the whole machine.
	last
)

// job is one command of a suite. The release check records the result of each job.
type job struct {
	name   string
	dirs   []string // dirs are the packages whose tests it runs.
	reads  []string // reads are patterns of further files on which its result depends.
	tags   string
	flags  []string // flags are for `go test`.
	target string   // target is a target of the Makefile, which runs in the place of `go test`.
}

// suites returns all suites, for CI or for the night. A new package is in the suite slow, unless a pattern of another one matches it.
func suites(packages packages, isNightly bool) []suite {
	tags := "full"
	if isNightly {
		tags = "full,nightly"
	}
	each := func(dirs []string, flags ...string) (jobs []job) {
		for _, dir := range dirs {
			jobs = append(jobs, job{name: dir, dirs: []string{dir}, tags: tags, flags: flags})
		}
		return jobs
	}
	left := packages.tested()
	take := func(patterns ...string) []string {
		taken := only(left, patterns...)
		left = except(left, patterns...)
		return taken
	}
	vm := suite{name: "vm", lane: foreground, jobs: []job{{name: "vm", dirs: take("test/system/vm"), target: "test-vm"}}}
	faults := suite{name: "faults", lane: foreground, jobs: each(take("test/system/faults"))}
	hosts := each(take("test/system/*", "internal/patch/apt"), "-parallel=5")
	screens := each(take("cmd/alsdemo"), "-parallel=6")
	conversations := each(take("cmd/alsbot"))
	simulated := each(take("test/simulated/*"))
	if isNightly {
		faults.lane, faults.jobs[0].target = last, "faults"
		hosts = append(hosts, job{name: "databases-on-debian13", dirs: []string{"test/system/databases"}, tags: tags,
			flags: []string{"-parallel=5", "-suite=trixie"}})
		hosts = append(hosts, job{name: "stacks-on-debian13", dirs: []string{"test/system/stacks"}, tags: tags,
			flags: []string{"-parallel=5", "-suite=trixie"}})
	}
	// A fix of the program voids every pass of a release check. So the suites that find the most faults come first.
	all := []suite{
		{name: "quick", lane: first, jobs: []job{{name: "quick", target: "test", reads: []string{"*"}}}},
		{name: "screens", lane: foreground, jobs: screens},
		{name: "hosts", lane: foreground, jobs: hosts},
		vm,
		{name: "slow", lane: foreground, atOnce: 2, jobs: each(left, "-parallel=6")},
		{name: "conversations", lane: foreground, jobs: conversations},
		{name: "race", lane: foreground, jobs: raceJobs(packages.tested(), isNightly)},
		{name: "lint", lane: background, jobs: []job{{name: "lint", target: "lint", reads: linted(packages)}}},
		{name: "simulated", lane: background, atOnce: 2, jobs: simulated},
		faults,
	}
	return slices.DeleteFunc(all, func(s suite) bool { return s.name == vm.name && !isNightly })
}

// linted returns patterns of what the linters read besides the program.
func linted(packages packages) []string {
	patterns := []string{".*", "test"}
	for _, dir := range packages.tested() {
		patterns = append(patterns, path.Join(dir, "*_test.go"))
	}
	return patterns
}

// raceJobs returns the tests for the race detector. It makes a test several times slower, so it gets a lower level than the other suites.
func raceJobs(tested []string, isNightly bool) []job {
	raced := func(name, tags string, dirs []string, flags ...string) job {
		return job{name: "race-" + name, dirs: dirs, tags: tags, flags: append([]string{"-race", "-p=2", "-parallel=6"}, flags...)}
	}
	if !isNightly {
		return []job{
			raced("core", "", []string{"executor", "store", "bot/inbox", "bot/outbox", "executor/fanout"}),
			raced("stories", "", []string{"bot", "jobs", "cmd/alsbot"},
				"-run=(Commands|Reads)AtOnce|Together|NothingTwice|TestScripts/^(approvals|cancel|crash|presses|schedule)$"),
		}
	}
	// These packages start no goroutines, or test a program that is built without the detector.
	plain := []string{"deploy", "test", "internal/backup/hostbackup", "internal/backup/alsrestore", "internal/config", "internal/health",
		"internal/model", "internal/ops", "internal/patch"}
	return []job{
		raced("packages", "full", except(tested, append(plain, "cmd/alsbot")...)),
		raced("simulated", "", only(tested, "test/simulated/*")),
		// In these rolls, several turns are at work while one of them fails, or alsbot dies.
		raced("rolls", "full", []string{"test/simulated/crowds"},
			"-run=Crashes|TenAtOnce|AFailureStopsNewTurns|AnUnknownOutcome|DiesBeforeItsTurn|ReadDuringTheLastTurn|AfterAFreezeOrACancel"),
		raced("conversations", "", []string{"cmd/alsbot"}, "-run=TestScripts/^(approvals|backups|cancel|crash|daily|forms|maintenance|"+
			"mentions|offers|patch_install|presses|private|quorum|reads|relocate|schedule|sighup|store_removed_while_running)$"),
	}
}

func only(dirs []string, patterns ...string) []string {
	return slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool { return !matches(dir, patterns) })
}

func except(dirs []string, patterns ...string) []string {
	return slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool { return matches(dir, patterns) })
}

// matches reports whether a pattern matches a path, or a folder above it.
func matches(name string, patterns []string) bool {
	for ; name != "."; name = path.Dir(name) {
		for _, pattern := range patterns {
			if fits, _ := path.Match(pattern, name); fits { // A malformed pattern matches nothing.
				return true
			}
		}
	}
	return false
}
