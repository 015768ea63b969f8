package config

import (
	"github.com/robfig/cron/v3"

	"alsbot/internal/config/cronline"
)

// ParseCron reads a cron line as crontab(5) defines it, with optional seconds in front, or a descriptor such as @daily.
// Load is stricter: it refuses descriptors in a config.
func ParseCron(line string) (cron.Schedule, error) { return cronline.Parse(line) }

// cron checks a schedule's cron line.
func (r *report) cron(p, line string) {
	if mistake, doubt := cronline.Check(line); mistake != "" {
		r.add(p, "%s", mistake)
	} else if doubt != "" {
		r.doubt(p, "%s", doubt)
	}
}
