package forecast

import (
	"testing"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/records/versionage"
)

const testDay = 24 * time.Hour

// The forecasts are made on a Monday, for a fix that came on Sunday.
var (
	testNow      = time.Date(2027, time.January, 11, 7, 0, 0, 0, time.UTC)
	lastThursday = time.Date(2027, time.January, 7, 3, 0, 0, 0, time.UTC)
	nextTuesday  = lastThursday.Add(5 * testDay)
	nextThursday = lastThursday.Add(7 * testDay)

	openssl1 = model.Software{Name: "openssl", Version: "1"}
	openssl2 = model.Software{Name: "openssl", Version: "2"}
)

// situation has a cluster with one waiting fix, and a schedule that patches all hosts each Thursday.
type situation struct {
	cluster  Cluster
	work     Work
	schedule *ScheduledChange
	last     Last
}

func newSituation() *situation {
	sunday := testNow.Add(-testDay)
	s := &situation{
		work: Work{Kind: Fix, Node: "web1", Name: "openssl", From: "1", Software: []model.Software{openssl2}, Since: sunday,
			Seen: sunday},
		schedule: weekly("web", lastThursday),
		last:     Last{Run: "p1", Asked: lastThursday, At: lastThursday, Cause: PassedOver},
	}
	s.schedule.Last = func() Last { return s.last }
	s.cluster = Cluster{Name: "web", IsHosts: true, MaxAge: 14 * testDay, ScheduledChanges: []*ScheduledChange{s.schedule}}
	return s
}

// weekly returns a schedule that patches a cluster at a time, and in each week after it.
func weekly(cluster string, first time.Time) *ScheduledChange {
	from := func(earliest time.Time) time.Time {
		at := first
		for at.Before(testNow) || at.Before(earliest) {
			at = at.Add(7 * testDay)
		}
		return at
	}

	return &ScheduledChange{
		Schedule: "patch-" + cluster,
		Request:  model.Request{Operation: patchHosts, Cluster: cluster},
		Hosts:    map[string]bool{cluster + "1": true},
		Next:     func(_, ready time.Time) time.Time { return from(ready) },
		Night:    from,
		Last:     func() Last { return Last{} },
	}
}

func (s *situation) judge() *Forecast { return Judge(s.cluster, []Work{s.work}, testNow) }

// waitedFor sets how long ago the fix came.
func (s *situation) waitedFor(age time.Duration) {
	s.work.Since = testNow.Add(-age)
	s.work.Seen = s.work.Since
}

// requestFor adds an open request that installs one version on Tuesday.
func (s *situation) requestFor(version model.Software) {
	request := weekly("web", nextTuesday)
	request.Schedule = ""
	request.Only = map[model.Software]bool{version: true}
	s.cluster.ScheduledChanges = append(s.cluster.ScheduledChanges, request)
}

// testOnStaging makes the schedule wait for a test of two days, on a host with one package.
func (s *situation) testOnStaging(installed model.Software, since time.Time) *Staging {
	staging := &Staging{Cluster: Cluster{Name: "staging", IsHosts: true}}
	staging.Nodes = []versionage.Node{{Name: "staging1", Stays: map[model.Software]versionage.Stay{installed: {Since: since}}}}
	staging.Benches = []versionage.Bench{{Name: "staging1"}}
	s.schedule.Test = &Test{Staging: staging, For: 2 * testDay}
	return staging
}

type decisionCase struct {
	name    string
	arrange func(*situation)
	cause   Cause
	at      time.Time
	command model.Typed // command is what people are advised to type.
}

func checkDecisions(t *testing.T, cases []decisionCase) {
	t.Helper()
	for _, tt := range cases {
		t.Run(tt.name, func(t *testing.T) {
			s := newSituation()
			tt.arrange(s)

			forecast := s.judge()

			if got := forecast.Decisions[0]; got.Cause != tt.cause || !got.At.Equal(tt.at) {
				t.Errorf("got cause %d at %v, want cause %d at %v", got.Cause, got.At, tt.cause, tt.at)
			}
			if need, _ := forecast.Need(); need.Do != tt.command {
				t.Errorf("the advice is %q, want %q", need.Do, tt.command)
			}
		})
	}
}

var never time.Time

func TestWhenAFixIsOnPlan(t *testing.T) {
	const runIt = "schedule run patch-web @web"
	checkDecisions(t, []decisionCase{
		{"a schedule comes in time", func(*situation) {}, OnPlan, nextThursday, ""},
		{"there is no schedule", func(s *situation) { s.cluster.ScheduledChanges = nil }, Unscheduled, never, ""},
		{"the schedule only reboots", func(s *situation) { s.schedule.Request.Operation = reboot }, Unscheduled, never, ""},
		{"the config excludes the fix", func(s *situation) { s.work.Kind = Excluded }, Unscheduled, never, ""},
		{"an unrated update needs --all", func(s *situation) { s.work.Kind = Unrated }, Unscheduled, never, ""},
		{"the schedule is paused", func(s *situation) { s.schedule.Inactive = Paused }, Paused, never, "schedule resume patch-web @web"},
		{"the schedule fails", func(s *situation) { s.schedule.Inactive = Failing }, Failing, never, runIt},
		{"the schedule skips the host", func(s *situation) { s.work.Node = "db1" }, Uncovered, never, "os patch --node db1 @web"},
		{"the schedule names another package", func(s *situation) { s.schedule.Request.Args = []string{"nginx"} },
			Uncovered, never, "os patch --node web1 @web"},
		{"the schedule names this package", func(s *situation) { s.schedule.Request.Args = []string{"openssl"} }, OnPlan, nextThursday, ""},

		{"the schedule comes after the limit", func(s *situation) { s.cluster.MaxAge = 3 * testDay }, TooLate, nextThursday, runIt},
		{"the schedule comes exactly at the limit", func(s *situation) { s.cluster.MaxAge = nextThursday.Sub(s.work.Since) },
			OnPlan, nextThursday, ""},
		{"there is no limit", func(s *situation) { s.cluster.MaxAge = 0 }, OnPlan, nextThursday, ""},
		{"the patch can wait", func(s *situation) {
			s.cluster.MaxAge = testDay
			s.work.CanWait = true
		}, OnPlan, nextThursday, ""},

		{"a request comes sooner", func(s *situation) { s.requestFor(openssl2) }, OnPlan, nextTuesday, ""},
		{"a request is for another version", func(s *situation) { s.requestFor(openssl1) }, OnPlan, nextThursday, ""},
		{"a request replaces a paused schedule", func(s *situation) {
			s.schedule.Inactive = Paused
			s.requestFor(openssl2)
		}, OnPlan, nextTuesday, ""},

		{"a held version is young", func(s *situation) { s.work.Kind = Held }, OnPlan, never, ""},
		{"a held version gets no correction", func(s *situation) {
			s.work.Kind = Held
			s.waitedFor(15 * testDay)
		}, Uncorrected, never, ""},
	})
}

func TestWhatTheLastRunSaysOfAFix(t *testing.T) {
	const runIt = "schedule run patch-web @web"
	checkDecisions(t, []decisionCase{
		{"the run passed it over", func(s *situation) { s.waitedFor(5 * testDay) }, PassedOver, nextThursday, runIt},
		{"nobody approved the run", func(s *situation) {
			s.waitedFor(5 * testDay)
			s.last.Cause = Missed
		}, Missed, nextThursday, runIt},
		{"the run had a reason that ends by itself", func(s *situation) {
			s.waitedFor(5 * testDay)
			s.last.Excused = []string{"openssl"}
		}, OnPlan, nextThursday, ""},
		{"the run left the host out", func(s *situation) { s.last.LeftOut = []string{"web1"} },
			LeftOut, nextThursday, "os patch --node web1 @web"},
		{"a paused schedule stays the cause of a late fix", func(s *situation) {
			s.waitedFor(15 * testDay)
			s.schedule.Inactive = Paused
		}, Paused, never, "schedule resume patch-web @web"},
		{"the run left another host out", func(s *situation) { s.last.LeftOut = []string{"web2"} }, OnPlan, nextThursday, ""},
	})
}

func TestWhenAFixMissesItsPromisedDay(t *testing.T) {
	promise := func(s *situation, at time.Time) { s.cluster.Promised = map[string]time.Time{"openssl 1": at} }
	checkDecisions(t, []decisionCase{
		{"the day is past", func(s *situation) { promise(s, lastThursday) }, Slipped, nextThursday, "schedule run patch-web @web"},
		{"the day is still to come", func(s *situation) { promise(s, nextTuesday) }, OnPlan, nextThursday, ""},
		{"the run may still be planning", func(s *situation) { promise(s, testNow.Add(-30*time.Minute)) }, OnPlan, nextThursday, ""},
		{"the run is open", func(s *situation) {
			promise(s, lastThursday)
			s.schedule.HasOpenRun = true
		}, OnPlan, nextThursday, ""},
		{"somebody rejected the run", func(s *situation) {
			promise(s, lastThursday)
			s.last.IsRejected = true
		}, OnPlan, nextThursday, ""},
		{"a request took the fix over", func(s *situation) {
			promise(s, lastThursday)
			s.requestFor(openssl2)
		}, OnPlan, nextTuesday, ""},
	})
}

func TestWhenAFixHasPassedStaging(t *testing.T) {
	longAgo := testNow.AddDate(0, -1, 0)
	nginx := model.Software{Name: "nginx", Version: "1"}
	checkDecisions(t, []decisionCase{
		{"staging runs it since yesterday", func(s *situation) { s.testOnStaging(openssl2, testNow.Add(-testDay)) }, OnPlan, nextThursday, ""},
		{"the test ends after Thursday", func(s *situation) {
			s.testOnStaging(openssl2, testNow.Add(-testDay))
			s.schedule.Test.For = 5 * testDay
		}, OnPlan, nextThursday.Add(7 * testDay), ""},
		{"staging gets it on Tuesday night, half an hour too late", func(s *situation) {
			s.testOnStaging(openssl1, longAgo).ScheduledChanges = []*ScheduledChange{weekly("staging", nextTuesday)}
		}, OnPlan, nextThursday.Add(7 * testDay), ""},
		{"no schedule patches staging", func(s *situation) { s.testOnStaging(openssl1, longAgo) }, Untried, never, "os patch @staging"},
		{"staging's schedule is paused", func(s *situation) {
			paused := weekly("staging", nextTuesday)
			paused.Inactive = Paused
			s.testOnStaging(openssl1, longAgo).ScheduledChanges = []*ScheduledChange{paused}
		}, Paused, never, "schedule resume patch-staging @staging"},
		{"staging's host is out of service", func(s *situation) {
			staging := s.testOnStaging(openssl1, longAgo)
			staging.ScheduledChanges = []*ScheduledChange{weekly("staging", nextTuesday)}
			staging.Benches[0].IsOut = true
		}, Blocked, never, ""},
		{"staging is hidden, and so is its schedule", func(s *situation) {
			s.testOnStaging(openssl1, longAgo)
			s.schedule.Test.Hidden = true
		}, Blocked, never, ""},
		{"staging lacks the package", func(s *situation) { s.testOnStaging(nginx, longAgo) }, Untestable, never, "os patch openssl @web"},
		{"the schedule takes what staging lacks", func(s *situation) {
			s.testOnStaging(nginx, longAgo)
			s.schedule.Test.WithUntestable = true
		}, OnPlan, nextThursday, ""},
		{"staging has another release", func(s *situation) {
			s.work.Release = "debian 12"
			s.testOnStaging(openssl2, longAgo).Nodes[0].Release = "debian 13"
			s.schedule.Test.WithUntestable = true
		}, Untestable, never, "os patch openssl @web"},
		{"staging was never read", func(s *situation) { s.testOnStaging(openssl2, longAgo).Nodes = nil }, Blocked, never, "os status @staging"},
		{"staging fails its checks", func(s *situation) {
			staging := s.testOnStaging(openssl2, testNow.Add(-testDay))
			staging.Benches[0].State.Unhealthy = machine.Spell{From: testNow.Add(-time.Hour)}
		}, Blocked, never, ""},
		{"the waiting version is unknown", func(s *situation) {
			s.testOnStaging(openssl2, longAgo)
			s.work.Software = nil
		}, Unread, never, "os status @web"},
	})
}

func TestWhichDayAReportPromises(t *testing.T) {
	for _, tt := range []struct {
		name           string
		before         time.Time
		isPaused       bool
		updatesUnknown bool
		want           time.Time
	}{
		{name: "the next run", want: nextThursday},
		{name: "no day if the updates are unknown", updatesUnknown: true},
		{name: "no day if the schedule is paused", isPaused: true},
		{name: "an earlier promise stays", before: nextTuesday, want: nextTuesday},
		{name: "also while the schedule is paused", before: nextTuesday, isPaused: true, want: nextTuesday},
		{name: "a sooner run improves it", before: nextThursday.Add(7 * testDay), want: nextThursday},
		{name: "a broken promise stays", before: lastThursday, want: lastThursday},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newSituation()
			s.cluster.Promised = map[string]time.Time{"openssl 1": tt.before}
			if tt.isPaused {
				s.schedule.Inactive = Paused
			}

			if got := Promises(s.judge(), tt.updatesUnknown)["openssl 1"]; !got.Equal(tt.want) {
				t.Errorf("got %v, want %v", got, tt.want)
			}
		})
	}
}
