package machine

import (
	"cmp"
	"slices"
	"time"

	"alsbot/internal/machine/baseline"
)

// maxLasting is how many lasting services are remembered of a host. The instances of a template may come and go for ever.
const maxLasting = 500

// ServiceReading is what alsbot knows of a host's services between rolls. It changes only if they do, so it has no time of reading.
type ServiceReading struct {
	// Lasting has the lasting services that alsbot has seen running.
	Lasting []string `json:"lasting,omitempty"`
	// Failed has those of them that have failed, and Since is when alsbot first saw one so.
	Failed []string  `json:"failed,omitempty"`
	Since  time.Time `json:"since,omitzero"`
}

// After returns the reading after a look at all services, which began at a time.
func (r ServiceReading) After(seen baseline.Services, at time.Time) ServiceReading {
	next := ServiceReading{Lasting: r.Lasting}.WithRunning(seen.Running)
	for _, name := range next.Lasting {
		triesAgain := slices.Contains(r.Failed, name) && slices.Contains(seen.Starting, name)
		if slices.Contains(seen.Failed, name) || triesAgain {
			next.Failed = append(next.Failed, name)
			next.Since = cmp.Or(r.Since, at)
		}
	}
	return next
}

// WithRunning returns the reading after some lasting services were seen running.
func (r ServiceReading) WithRunning(running []string) ServiceReading {
	next := ServiceReading{Lasting: slices.Clone(r.Lasting)}
	for _, name := range running[:min(len(running), maxLasting)] {
		if !slices.Contains(next.Lasting, name) {
			next.Lasting = append(next.Lasting, name)
		}
	}
	for _, name := range r.Failed {
		if !slices.Contains(running, name) {
			next.Failed = append(next.Failed, name)
			next.Since = r.Since
		}
	}
	if len(next.Lasting) > maxLasting {
		next.Lasting = slices.Concat(next.Failed, running)
		next.Lasting = next.Lasting[:min(len(next.Lasting), maxLasting)]
	}
	return next
}

// Item returns the open item about the failed services that no pattern exempts.
func (r ServiceReading) Item(ignore baseline.Patterns) (item Item, open bool) {
	item = Item{Kind: FailedService, Since: r.Since}
	for _, name := range r.Failed {
		if !ignore.HasUnit(name) {
			item.Subjects = append(item.Subjects, baseline.Short(name))
		}
	}
	return item, len(item.Subjects) > 0
}
