package config

import (
	"alsbot/internal/config/cronline"
)

// checkCron checks a schedule's cron line.
func (r *report) checkCron(key, line string) {
	if mistake, warning := cronline.Check(line); mistake != "" {
		r.add(key, "%s", mistake)
	} else if warning != "" {
		r.warn(key, "%s", warning)
	}
}
