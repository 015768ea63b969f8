// Package week has one test, which plays random weeks of a team's life on a whole alsbot in a bubble (see package bubble).
// It holds that
//
//  1. nothing starts without its approvals and present rights, in a freeze, or outside its window, except as break glass allows;
//  2. runs start in order, and none twice;
//  3. every accepted run ends, and its requester is told;
//  4. what was announced as coming is what happens, unless something changes in between;
//  5. no screen is green for a cluster whose last check failed.
//
// The test doesn't ask alsbot's gate what is right. It keeps its own record of what people did, and compares that with what
// the nodes were sent and with what Slack shows.
//
//	go test ./test/week                           # 20 weeks
//	go test ./test/week -weeks 500 -seed 1000     # the seeds 1000 to 1499
//	go test ./test/week -weeks 1 -seed 7 -story   # one week, with its story
//
// A seed decides all that people do and all that breaks. It doesn't decide the IDs of runs, or the order of goroutines that wake
// at the same moment: to see a race again, add -count.
package week
