// Package truth plays random weeks on a whole alsbot in a bubble (see package bubble), and compares what alsbot says with the
// simulated machines. It never compares alsbot with its own records. After every event it holds that
//
//  1. a run that has succeeded has had its effect on every machine that it doesn't name as left out. It may hold an
//     update back, with a warning, if a machine was broken with that version (results_test.go);
//  2. nothing is green that alsbot's last contact could have shown to be otherwise (screens_test.go);
//  3. no machine is changed against a rule of any of its names, or by two runs at once (rules_test.go);
//  4. alsbot accepts a valid config, and does what it has advised once the machines are repaired (episodes_test.go).
//
// Weeks of their own hold three laws about nights in which nobody watches (nights_test.go):
//
//  1. an update that breaks every host within its turn reaches at most one host of a cluster until a person acts;
//  2. no night ends with a healthy cluster stopped or in maintenance, if its plan would have ended that;
//  3. no unseen run puts a host into service that somebody else took out.
//
// Weeks with the routine of docs/guide/staging.md hold that production never gets a version that staging hasn't run for two days, or
// that nobody has approved (routine_test.go). They also hold a law of progress (progress_test.go): if staging runs a security update
// well and people approve, production has it by the second Thursday. Otherwise the channel was told why, with a command that works.
//
// In weeks with bad updates, an operator does whatever alsbot offers first (obedient_test.go). They hold that
//
//  1. no bad version takes a service from more than one machine;
//  2. within three steps a failed host works again, unless it has a bad kernel, and that version doesn't come back to it.
//     Only one that a second bad version has masked is tried there once more;
//  3. two nights later, production has the innocent fixes.
//
// To run it:
//
//	go test ./test/simulated/truth                           # a sample of the usual weeks
//	go test ./test/simulated/truth -weeks 500 -seed 1000     # the seeds 1000 to 1499
//	go test ./test/simulated/truth -weeks 1 -seed 7 -story   # one week, with its story
//	go test ./test/simulated/truth -weeks 60 -collect        # every violation of each week, not only the first
//	go test ./test/simulated/truth -weeks 60 -episodes 6     # fuller weeks
//
// To extend it, add a line to one of these lists:
//
//	flaws      something that can be wrong with a machine, and the contacts that show it
//	commands   something that people request, and its effect
//	rules      something that forbids a change
//	troubles   something that breaks
//	edits      a change of the config
//	episodes   something that happens in a week
//
// A seed decides all that people do and all that breaks. It doesn't decide the IDs of runs, or the order of goroutines that wake
// at the same moment: to see a race again, add -count.
package truth
