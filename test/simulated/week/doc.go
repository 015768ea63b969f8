// Package week plays random weeks of a team's life on a whole alsbot in a bubble (see package bubble).
// TestWeeks has one cluster, and holds that
//
//  1. nothing starts without its approvals and present rights, in a freeze, or outside its window, except as break glass allows;
//  2. runs start in order, and none twice;
//  3. every accepted run ends, and its requester is told;
//  4. what was announced as coming is what happens, unless something changes in between;
//  5. no screen is green for a cluster whose last check failed.
//
// TestFleetWeeks has several clusters with rules of their own, groups, and reloads that change both. It holds that
//
//  1. nothing starts without the approvals of its own cluster, by the rules at its request and by the present ones;
//  2. a change on a group requests its clusters in order, each once, and only after the one before has succeeded;
//  3. every run on a group ends, its end is true, and its requester is told;
//  4. a read, a freeze and a schedule on a group reach each of its clusters.
//
// The tests don't ask alsbot's gate what is right. They keep their own record of what people did, and compare that with what
// the nodes were sent and with what Slack shows.
//
//	go test ./test/simulated/week                           # a sample of the usual weeks
//	go test ./test/simulated/week -weeks 500 -seed 1000     # the seeds 1000 to 1499
//	go test ./test/simulated/week -weeks 1 -seed 7 -story   # one week, with its story
//
// A seed decides all that people do and all that breaks. It doesn't decide the IDs of runs, or the order of goroutines that wake
// at the same moment: to see a race again, add -count.
package week
