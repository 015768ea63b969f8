package store

import "time"

// SetCheckLimits sets the processor time of a check, how long its disk may stall, and how often it logs its progress.
func SetCheckLimits(work, stall, log time.Duration) {
	workPerGiB, stallLimit, logEvery = work, stall, log
}
