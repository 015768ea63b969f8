package config

import (
	"reflect"
	"time"

	"alsbot/internal/machine/baseline"
)

// defaults are the values of keys that aren't set. Until access is set, no
// one can do anything.
var defaults = map[string]any{
	"slack": map[string]any{"mode": "socket", "api_url": "https://slack.com/api/", "command": "/als"},
	"http":  map[string]any{"listen": "127.0.0.1:8080"},
	"admin": map[string]any{"listen": "127.0.0.1:9464", "socket": "alsbot.sock"},
	"store": map[string]any{
		"engine": "bolt", "path": "alsbot.db", "keep_runs": "2160h", "etcd": map[string]any{"prefix": "/alsbot/", "lease": "10s"},
		"snapshots": map[string]any{"keep": 14, "encrypt": true},
	},
	"approval": map[string]any{"effects": []any{"restart", "destroy"}, "expires_after": "1h", "quorum": 1},

	"watch":   map[string]any{"every": usualWatchEvery.String()},
	"log":     map[string]any{"format": "text", "level": "info"},
	"notices": []any{map[string]any{"channel": everyChannel, "after": usualNotice.After.String(), "mention": usualNotice.Mention}},
	"monitoring": map[string]any{"newrelic": map[string]any{
		"package": "newrelic-sysmond",
		"source":  "deb http://apt.newrelic.com/debian/ newrelic non-free",
		"install": []any{
			"wget --quiet --output-document=/etc/apt/newrelic.gpg https://download.newrelic.com/548C16BF.gpg",
			"apt-key add /etc/apt/newrelic.gpg",
			"apt-get update",
			"env DEBIAN_FRONTEND=noninteractive apt-get install --yes {package}",
		},
		"config_file": "/etc/newrelic/nrsysmond.cfg",
		"start":       "/etc/init.d/newrelic-sysmond restart",
		"process":     "nrsysmond",
	}},
	"schedules": []any{}, "notify": []any{}, // nil would change the config's digest.
}

// elementDefaults contains the defaults for the elements of lists, by the element's type.
var elementDefaults = map[reflect.Type]map[string]any{
	reflect.TypeFor[Cluster](): {
		"kind": KindALS, "kato": "kato", "generation": "auto", "runs_dir": ".alsbot/runs", "zone": "UTC", "reads": ReadsPrivate,
		"backup": map[string]any{
			"keep":    map[string]any{"daily": 7, "weekly": 4, "monthly": 12},
			"max_age": "26h", "max_size": "1TiB", "band": 0.5, "max_pause": usualPause.String(), "encrypt": true,
		},
		"os": map[string]any{
			"changelogs": true, "max_age": usualFixAge.String(), "undo_within": usualUndoWithin.String(), "on_failure": stopOnFailure,
		},
		"roll": map[string]any{"observe": baseline.UsualObservation.String()},
	},
	reflect.TypeFor[Schedule](): {"report": ReportChannel},
	reflect.TypeFor[Notify]():   {"on": defaultEvents},
}

// usualPause is the default of backup.max_pause. MongoDB's clients survive a pause of this length.
const usualPause = 15 * time.Second
