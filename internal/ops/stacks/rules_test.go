package stacks

import (
	"slices"
	"testing"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/roll"
)

func TestTagsAreSpelledAsDockerListsThem(t *testing.T) {
	for image, want := range map[string][2]string{
		"nginx":                          {"nginx:latest", "docker.io"},
		"docker.io/library/nginx:1.27":   {"nginx:1.27", "docker.io"},
		"docker.io/grafana/grafana":      {"grafana/grafana:latest", "docker.io"},
		"ghcr.io/library/shop:2":         {"ghcr.io/library/shop:2", "ghcr.io"},
		"registry.example.com:5000/shop": {"registry.example.com:5000/shop:latest", "registry.example.com:5000"},
		"localhost/shop:1":               {"localhost/shop:1", "localhost"},
	} {
		if got := [2]string{tagOf(image), registryOf(tagOf(image))}; got != want {
			t.Errorf("%s: got %v, want %v", image, got, want)
		}
	}
}

func TestExcludeTakesStacksServicesAndImages(t *testing.T) {
	svc := machine.ServiceImage{Stack: "shop", Service: "db", Tag: "ghcr.io/acme/postgres:17"}
	for pattern, want := range map[string]bool{
		"shop": true, "sh*": true, "db": true, "shop/db": true, "*/db": true,
		"postgres": true, "postgres:*": true, "ghcr.io/acme/*": true, "ghcr.io/acme/postgres:17": true,
		"shop/app": false, "wiki/db": false, "postgres:16": false, "post": false,
	} {
		if got := isExcluded([]string{pattern}, svc); got != want {
			t.Errorf("%s: got %v", pattern, got)
		}
	}
}

func TestAnImageThatWouldLoseItsDataDoesNotFit(t *testing.T) {
	with := func(name, value string, volumes ...string) image {
		return image{variables: map[string]string{name: value}, volumes: volumes}
	}

	for name, tt := range map[string]struct {
		from, to image
		want     machine.ImageBlocker
	}{
		"a minor version":        {with("MARIADB_VERSION", "1:11.4.2+maria"), with("MARIADB_VERSION", "1:11.4.5+maria"), ""},
		"MariaDB's next release": {with("MARIADB_VERSION", "1:11.4.2+maria"), with("MARIADB_VERSION", "1:11.8.1+maria"), machine.BlockedByMajor},
		"PostgreSQL's next":      {with("PG_MAJOR", "17"), with("PG_MAJOR", "18"), machine.BlockedByMajor},
		"no database":            {with("NODE_MAJOR", "24"), with("NODE_MAJOR", "26"), ""},
		"another directory":      {with("PGDATA", "/a"), with("PGDATA", "/b"), machine.BlockedByVolumes},
		"another volume":         {with("A", "", "/data"), with("A", "", "/srv"), machine.BlockedByVolumes},
		"the same volume":        {with("A", "", "/data"), with("A", "", "/data"), ""},
	} {
		if got, _ := incompatibility(tt.from, tt.to); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestOnlyANewerImageThatHasLastedCountsAsTested(t *testing.T) {
	now := time.Date(2027, 1, 7, 3, 0, 0, 0, time.UTC)
	daysAgo := func(days int) time.Time { return now.AddDate(0, 0, -days) }
	waiting := machine.ServiceImage{Tag: "shop:1", Digests: []string{"running"}, Created: daysAgo(20), Latest: "latest"}

	tried := func(digest string, builtDaysAgo, runsForDays int) machine.ServiceImage {
		return machine.ServiceImage{Tag: "shop:1", Digests: []string{digest}, Created: daysAgo(builtDaysAgo), RunningSince: daysAgo(runsForDays)}
	}
	crashed, stopped := tried("latest", 5, 3), tried("latest", 5, 3)
	crashed.FailedAt = daysAgo(1)
	stopped.State = machine.ImageStopped

	for name, tt := range map[string]struct {
		staging []machine.ServiceImage
		want    string
	}{
		"the latest":                    {[]machine.ServiceImage{tried("latest", 5, 3)}, "latest"},
		"not for long enough":           {[]machine.ServiceImage{tried("latest", 5, 1)}, ""},
		"the tag has moved on":          {[]machine.ServiceImage{tried("between", 10, 3)}, "between"},
		"staging lags behind":           {[]machine.ServiceImage{tried("older", 30, 25)}, ""},
		"staging runs the same":         {[]machine.ServiceImage{tried("running", 20, 15)}, ""},
		"the newer of two":              {[]machine.ServiceImage{tried("latest", 5, 3), tried("between", 10, 9)}, "latest"},
		"it crashed on one of two":      {[]machine.ServiceImage{tried("latest", 5, 3), crashed}, ""},
		"it is stopped":                 {[]machine.ServiceImage{stopped}, ""},
		"staging doesn't have that tag": {nil, ""},
	} {
		test := model.ImageTest{On: "staging", For: 48 * time.Hour, Services: tt.staging}

		got, why := testedDigest(test, waiting, now)
		if got != tt.want || (got == "") != (why != "") {
			t.Errorf("%s: got %q (%s), want %q", name, got, why, tt.want)
		}
	}
}

func TestOnlyAPersonWhoNamesTheStackOverridesAHold(t *testing.T) {
	asked := time.Date(2027, 1, 7, 3, 0, 0, 0, time.UTC)
	hold := machine.ImageHold{Since: asked.Add(-time.Hour)}
	named := model.Request{Operation: updateName, Args: []string{"shop"}}

	for name, tt := range map[string]struct {
		request model.Request
		cluster model.Cluster
		want    bool
	}{
		"a person":                {named, model.Cluster{Asked: asked}, true},
		"all stacks":              {model.Request{Operation: updateName}, model.Cluster{Asked: asked}, false},
		"a schedule":              {named, model.Cluster{Asked: asked, Scheduled: true}, false},
		"a retry":                 {named, model.Cluster{Asked: asked, History: model.History{Rolls: turn.Left{Retry: true}}}, false},
		"asked before it broke":   {named, model.Cluster{Asked: asked.Add(-2 * time.Hour)}, false},
		"a group's later cluster": {named, model.Cluster{Asked: asked, Unattended: true}, false},
	} {
		sv := survey{request: tt.request, cluster: tt.cluster}
		if got := sv.overrides(hold); got != tt.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

// planFor returns a plan that gives the stack shop a digest on some hosts, after a drain step with a command.
func planFor(digest, drain string, hosts ...string) model.Plan {
	p := model.Plan{Operation: updateName, Roll: &turn.Roll{}, Images: &model.ImagePlan{}}
	for _, host := range hosts {
		images := []model.ImageChange{{Tag: "shop:1", Services: []string{"app"}, From: "old", To: digest}}
		change := model.StackChange{Host: host, Stack: "shop", Images: images}
		p.Images.Changes = append(p.Images.Changes, change)

		drainStep := model.Step{Key: "drain", Node: host, Argv: []string{drain}, Turn: turn.Part{Node: host, Phase: turn.Drain}}
		p.Steps = append(p.Steps, drainStep, roll.Bare(host, switchStep(model.Cluster{}, change)))
	}
	return p
}

func TestAnApprovalHoldsForLessAndForNothingElse(t *testing.T) {
	shown := planFor("approved", "drain", "web1", "web2")

	otherBackup := planFor("approved", "drain", "web1", "web2")
	otherBackup.Steps = slices.Insert(otherBackup.Steps, 1, roll.Bare("web1", model.Step{Key: "source:new", Node: "web1"}))

	for name, tt := range map[string]struct {
		later model.Plan
		holds bool
	}{
		"the same":       {planFor("approved", "drain", "web1", "web2"), true},
		"one host fewer": {planFor("approved", "drain", "web2"), true},
		"another backup": {otherBackup, true},
		"another digest": {planFor("moved", "drain", "web1", "web2"), false},
		"another host":   {planFor("approved", "drain", "web1", "web2", "web3"), false},
		"another drain":  {planFor("approved", "halt", "web1", "web2"), false},
	} {
		if diff := Update.Differences(shown, tt.later); (len(diff) == 0) != tt.holds {
			t.Errorf("%s: the differences are %q", name, diff)
		}
	}
}
