package config

import (
	"alsbot/internal/config/cronline"
)

// cron checks a schedule's cron line.
func (r *report) cron(p, line string) {
	if mistake, doubt := cronline.Check(line); mistake != "" {
		r.add(p, "%s", mistake)
	} else if doubt != "" {
		r.warn(p, "%s", doubt)
	}
}
