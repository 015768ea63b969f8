package machine

import (
	"testing"
	"time"

	"alsbot/internal/machine/baseline"
)

func TestWhenASiteCountsAsFailedBetweenRolls(t *testing.T) {
	seen := func(statuses ...baseline.HTTPStatus) baseline.Services {
		s := baseline.Services{HasSites: true, WebPorts: []int{80}}
		for i, status := range statuses {
			request := baseline.SiteRequest{Name: "shop.site", Host: []string{"shop", ""}[i], Port: 80}
			s.Sites = append(s.Sites, baseline.Site{SiteRequest: request, Status: status})
		}
		return s
	}
	works, fails := seen(200, 200), seen(500, 500)
	stopped := baseline.Services{HasSites: true}
	for name, row := range map[string]struct {
		looks     []baseline.Services
		hasFailed bool
	}{
		"it has never worked":             {[]baseline.Services{fails}, false},
		"it hangs":                        {[]baseline.Services{works, seen(baseline.Hangs, baseline.Hangs)}, true},
		"it wasn't asked again":           {[]baseline.Services{works, fails, {}}, true},
		"it has left the config":          {[]baseline.Services{works, fails, seen()}, false},
		"its server was stopped":          {[]baseline.Services{works, fails, stopped}, false},
		"its server returns without it":   {[]baseline.Services{works, stopped, fails}, true},
		"its server now demands its name": {[]baseline.Services{works, seen(200, baseline.Closed)}, false},
	} {
		var r ServiceReading
		for _, look := range row.looks {
			r = r.After(look, time.Unix(9, 0))
		}
		if item, isOpen := r.Item(nil); isOpen != row.hasFailed {
			t.Errorf("%s: the item is %+v", name, item)
		}
	}
}
