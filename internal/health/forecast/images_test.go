package forecast

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
)

// imageSituation has a stack with a new image since Sunday, and a schedule that updates it each Thursday. Another reads it each day.
type imageSituation struct {
	cluster, staging ImageCluster
	schedule         *ScheduledChange
	reading          *model.HostImages
	shop             *machine.ServiceImage
}

func clusterWithShop(name string, update time.Time) ImageCluster {
	shop := machine.ServiceImage{Stack: "shop", Service: "app", Tag: "ghcr.io/shop:1", State: machine.ImageWaiting,
		Digests: []string{"old"}, Latest: "new", Asked: testNow.Add(-time.Hour), WaitingSince: testNow.Add(-testDay)}

	return ImageCluster{
		Name:    name,
		Hosts:   []model.HostImages{{Host: name + "1", At: shop.Asked, Services: []machine.ServiceImage{shop}}},
		Holds:   map[string]machine.ImageHold{},
		Updates: []*ScheduledChange{weekly(name, update)},
		Renewal: func(_, _ string, after time.Time) time.Time { return after.Add(testDay) },
	}
}

func newImageSituation() *imageSituation {
	s := &imageSituation{cluster: clusterWithShop("web", lastThursday), staging: clusterWithShop("edge", nextTuesday)}
	s.cluster.Staging = func(string) ImageCluster { return s.staging }
	s.schedule = s.cluster.Updates[0]
	s.reading = &s.cluster.Hosts[0]
	s.shop = &s.reading.Services[0]
	return s
}

// outcome sums the result up, without its sentences.
func (s *imageSituation) outcome() string {
	images := JudgeImages(s.cluster, testNow)
	if images == nil {
		return "no stacks"
	}

	var words []string
	sayIf := func(applies bool, text string) {
		if applies {
			words = append(words, text)
		}
	}

	for _, w := range images.Waiting {
		words = append(words, "waits")
		sayIf(w.Plan != "", w.Plan)
		sayIf(w.IsHeld, "held")
		sayIf(w.IsDue, "due")
		sayIf(w.Do != "", "["+string(w.Do)+"]")
	}
	for _, u := range images.Unknown {
		words = append(words, fmt.Sprint("unknown", u.Stacks))
		sayIf(u.IsDue, "due")
	}
	sayIf(images.Current > 0, "current")
	return strings.Join(words, " ")
}

func TestWhatBecomesOfAnImage(t *testing.T) {
	type edit = func(*imageSituation)

	overdue := func(s *imageSituation) { s.shop.WaitingSince = testNow.Add(-31 * testDay) }
	unscheduled := func(s *imageSituation) { s.cluster.Updates = nil }
	unwatched := func(s *imageSituation) {
		s.cluster.Renewal = func(string, string, time.Time) time.Time { return never }
	}
	paused := func(s *imageSituation) { s.schedule.Inactive = Paused }
	ranSince := func(s *imageSituation) { s.schedule.Last = func() Last { return Last{Asked: lastThursday} } }
	forWiki := func(s *imageSituation) { s.schedule.Request.Args = []string{"wiki"} }
	held := func(s *imageSituation) { s.cluster.Holds["new"] = machine.ImageHold{Cluster: "web", HasBroken: true} }
	blocked := func(b machine.ImageBlocker) edit { return func(s *imageSituation) { s.shop.Blocker = b } }
	tested := func(days int) edit {
		return func(s *imageSituation) {
			s.schedule.Test = &Test{Staging: &Staging{Name: "edge"}, For: time.Duration(days) * testDay}
			s.schedule.Request.Flags = map[string][]string{model.FlagTestedOn: {"edge"}}
		}
	}
	notOnStaging := func(s *imageSituation) { s.staging.Updates = nil }
	runsOnStaging := func(s *imageSituation) {
		tried := &s.staging.Hosts[0].Services[0]
		tried.Digests, tried.RunningSince = []string{"new"}, lastThursday
	}

	current := func(s *imageSituation) { s.shop.State, s.shop.WaitingSince = machine.ImageCurrent, never }
	askedAgo := func(days int) edit {
		return func(s *imageSituation) { s.shop.Asked = testNow.AddDate(0, 0, -days) }
	}
	refusedFor := func(days int) edit {
		return func(s *imageSituation) {
			s.shop.State, s.shop.UnknownSince = machine.ImageUnknown, testNow.AddDate(0, 0, -days)
		}
	}
	secondStack := func(s *imageSituation) {
		wiki := *s.shop
		wiki.Stack, wiki.Tag, wiki.Why = "wiki", "ghcr.io/wiki:2", "another reason"
		s.reading.Services = append(s.reading.Services, wiki)
	}
	unread := func(s *imageSituation) {
		s.reading.Unknown, s.reading.UnknownSince = "Docker is off", testNow.Add(-3*testDay)
	}
	withoutStacks := func(s *imageSituation) { s.reading.Services = nil }
	newHost := func(s *imageSituation) { s.cluster.Hosts = append(s.cluster.Hosts, model.HostImages{Host: "web2"}) }

	for name, tt := range map[string]struct {
		edits []edit
		want  string
	}{
		"a schedule installs it":           {nil, "waits on Thursday"},
		"no schedule does":                 {[]edit{unscheduled}, "waits"},
		"the schedule names another stack": {[]edit{forWiki}, "waits"},
		"after 30 days, it needs a person": {[]edit{unscheduled, overdue}, "waits due [stacks update @web]"},
		"unless a new schedule comes":      {[]edit{overdue}, "waits on Thursday"},
		"the schedule has passed it over":  {[]edit{overdue, ranSince}, "waits due [schedule run patch-web @web]"},
		"the schedule is paused":           {[]edit{overdue, paused}, "waits due [schedule resume patch-web @web]"},

		"a hold is newer than the reading":   {[]edit{held}, "waits held"},
		"no command overrides a hold":        {[]edit{held, overdue, unscheduled}, "waits held due"},
		"a hold has ended since":             {[]edit{blocked(machine.BlockedByHold)}, "waits on Thursday"},
		"a person has to remove an obstacle": {[]edit{blocked(machine.BlockedByBackup), overdue}, "waits due [stacks status shop @web]"},
		"no command helps with a misfit":     {[]edit{blocked(machine.BlockedByMajor), overdue}, "waits due"},

		"staging gets it in time":      {[]edit{tested(1)}, "waits on Thursday"},
		"its test ends after Thursday": {[]edit{tested(3)}, "waits on Thursday 21 Jan"},
		"staging already runs it":      {[]edit{tested(3), runsOnStaging}, "waits on Thursday"},
		"no command skips the test":    {[]edit{tested(1), notOnStaging, overdue}, "waits due"},
		"another stack keeps that test": {[]edit{tested(1), runsOnStaging, forWiki, overdue},
			"waits due [stacks update --tested-on edge @web]"},

		"it is up to date":                   {[]edit{current}, "current"},
		"the registry refuses":               {[]edit{current, refusedFor(1)}, "unknown[shop]"},
		"one registry is one problem":        {[]edit{current, refusedFor(3), secondStack}, "unknown[shop wiki] due"},
		"nothing asks that registry again":   {[]edit{current, refusedFor(3), unwatched}, "unknown[shop]"},
		"an overdue image stays overdue":     {[]edit{overdue, refusedFor(1)}, "waits due [stacks status shop @web] unknown[shop]"},
		"the schedule has missed a reading":  {[]edit{current, askedAgo(2)}, "unknown[shop]"},
		"it has missed three":                {[]edit{current, askedAgo(4)}, "unknown[shop] due"},
		"no schedule should have renewed it": {[]edit{current, askedAgo(4), unwatched}, "current"},
		"Docker can't be read":               {[]edit{current, unread}, "unknown[] due"},
		"a host was never read":              {[]edit{current, newHost}, "unknown[] current"},
		"the hosts have no stacks":           {[]edit{withoutStacks, newHost}, "no stacks"},
		"one failed read gives no stacks":    {[]edit{withoutStacks, unread, unwatched}, "no stacks"},
	} {
		s := newImageSituation()
		for _, apply := range tt.edits {
			apply(s)
		}

		if got := s.outcome(); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
