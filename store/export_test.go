package store

import "time"

// SetCheckLimits sets the processor time of a check, and how long its disk may stall. The log gets all of its progress.
// With a second of processor time, memory has no limit.
func SetCheckLimits(work, stall time.Duration) {
	workPerGiB, stallLimit = work, stall
	logEvery = 0
	if work == time.Second {
		leastHeap = 1 << 40
	}
}
