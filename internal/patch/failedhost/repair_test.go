package failedhost

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
)

var night = time.Date(2027, 1, 10, 3, 0, 0, 0, time.UTC)

var list = strings.Fields

// second returns version 2 of some packages.
func second(names string) (versions []string) {
	for _, name := range list(names) {
		versions = append(versions, name+" 2")
	}
	return versions
}

// failure is a run in which web1 gets some packages and loses the service shop. The package shop owns that, and it loads libc6 and libssl3.
func failure(run, names string, changes ...func(*Failure)) Failed {
	f := Failure{Kind: machine.Suspect, Run: run, Since: night, Subjects: second(names), FailedHost: "web1",
		Blame: machine.Blame{Installed: true, Lost: list("shop.service"), Kept: list(names), Owners: list("shop"), Loaded: list("libc6 libssl3"),
			Sources: map[string]string{"libc6": "glibc", "libssl3": "openssl"}}}
	for _, change := range changes {
		change(&f)
	}
	return Failed{f}
}

// undo is an undo of some packages of the run p1 on web1. Unless it has helped, shop is still lost.
func undo(result Result, names string, changes ...func(*Attempt)) Undone {
	a := Attempt{Result: result, Compared: true, Lost: list("shop.service")}
	if result <= DidNotHelp {
		a.Gone = second(names)
	}
	for _, change := range changes {
		change(&a)
	}
	return Undone{By: machine.Item{Kind: machine.Suspect, Run: "u1", Since: night}, Of: "p1", Packages: list(names), Hosts: map[string]Attempt{"web1": a}}
}

func whole(e Undone) Undone {
	e.Packages = nil
	return e
}

// healthyWith is a reading of a host that has just been observed.
func healthyWith(names string) Read {
	e := Read{At: night.Add(time.Hour), Healthy: true, Observed: true, Has: map[string]Presence{}}
	for _, version := range second(names) {
		e.Has[version] = Same
	}
	return e
}

func after(events ...Event) (s State) {
	for _, e := range events {
		s = Apply(s, e)
	}
	return s
}

func ways(s State) map[string]machine.RollbackPlan {
	return s.RollbackPlans("web", func(string) bool { return true })
}

const all = "cron libc6 libssl3 shop"

var (
	modules    = failure("p1", "cart", func(f *Failure) { f.Blame.From, f.Blame.Everywhere = "p0", true })
	refused    = failure("p1", "fix forge", func(f *Failure) { f.Blame.Lost, f.Blame.Refused, f.Blame.Works = nil, list("forge"), true })
	harmful    = undo(DidNotHelp, "shop", func(a *Attempt) { a.Lost, a.Cost = list("shop.service mail.service"), list("mail.service") })
	site       = failure("p1", "cart libssl3 nginx shop", func(f *Failure) { f.Blame.Extensions, f.Blame.Servers = list("cart"), list("nginx") })
	wasFailing = func(f *Failure) { f.WasFailing = true }
)

func sparing(source string, why machine.ExclusionReason) func(*Attempt) {
	return func(a *Attempt) { a.Excluded = []machine.Exclusion{{Source: source, Why: why}} }
}

func TestTheNextStep(t *testing.T) {
	broken, first, other := failure("p1", all), undo(DidNotHelp, "shop"), undo(DidNotHelp, "libssl3")
	for _, row := range []struct {
		name   string
		events []Event
		want   string
	}{
		{"the owner comes first", []Event{broken}, "os undo p1 shop --node web1"},
		{"then what it loads, without the C library", []Event{broken, first}, "os undo p1 libssl3 --node web1"},
		{"its extension has a step of its own", []Event{site, first}, "os undo p1 cart --node web1"},
		{"which comes first for a site", []Event{failure("p1", "cart shop", func(f *Failure) {
			f.Blame.Lost, f.Blame.Extensions = list("shop.example.site"), list("cart")
		})}, "os undo p1 cart --node web1"},
		{"the web server comes next", []Event{site, undo(DidNotHelp, "cart shop")}, "os undo p1 nginx --node web1"},
		{"a spared owner comes before that", []Event{site, undo(DidNotHelp, "cart", sparing("shop", machine.ScriptsDiffer))},
			"os undo p1 shop --node web1"},
		{"a spared library comes last", []Event{broken, first, undo(AllExcluded, "libssl3", sparing("openssl", machine.KeepsData))},
			"os undo p1 --node web1"},
		{"and then it is offered", []Event{failure("p1", "libssl3"), undo(AllExcluded, "libssl3", sparing("openssl", machine.KeepsData))},
			"os undo p1 libssl3 --node web1"},
		{"a service that works isn't", []Event{failure("p1", "cron"), whole(undo(AllExcluded, "", sparing("cron", machine.OwnsService)))},
			"logs shop --node web1"},
		{"then the rest", []Event{broken, first, other}, "os undo p1 --node web1"},
		{"then the log", []Event{broken, first, other, whole(undo(DidNotHelp, "cron libc6"))}, "logs shop --node web1"},
		{"a source goes together", []Event{failure("p1", "libssl3 openssl")}, "os undo p1 libssl3 openssl --node web1"},
		{"empty steps are skipped", []Event{failure("p1", "cron libc6")}, "os undo p1 --node web1"},
		{"nothing is left", []Event{failure("p1", "shop"), first}, "logs shop --node web1"},
		{"nothing was kept", []Event{failure("p1", all, func(f *Failure) { f.Blame.Kept = nil })}, "logs shop --node web1"},
		{"only an added package is left",
			[]Event{failure("p1", "php9 shop", func(f *Failure) { f.Blame.Kept, f.Blame.Added = list("shop"), list("php9") }), first},
			"os undo p1 --node web1"},
		{"earlier modules come before the rest", []Event{modules, failure("p1", "cron libc6")}, "os undo p0 cart"},
		{"and after the run's own libraries", []Event{modules, broken, first}, "os undo p1 libssl3 --node web1"},
		{"a later run has come", []Event{failure("p1", "shop"), failure("p2", "cron", wasFailing), first}, "os undo p2 --node web1"},
		{"a step can't go back", []Event{broken, undo(CannotGoBack, "shop")}, "os undo p1 libssl3 --node web1"},
		{"apt needs more", []Event{broken, undo(NeedsMore, "shop", func(a *Attempt) { a.Wider = list("cron shop") })}, "os undo p1 cron shop --node web1"},
		{"apt has failed", []Event{broken, undo(AptFailed, "shop")}, "output u1"},
		{"no login", []Event{broken, Read{Silent: true}}, "status"},
		{"the login is back", []Event{broken, Read{Silent: true}, Read{}}, "os undo p1 shop --node web1"},
		{"dpkg has refused", []Event{refused}, "retry p1"},
		{"and the host fails later", []Event{refused, failure("p2", "")}, "os undo p1 --node web1"},
		{"somebody has repaired it", []Event{broken, undo(Needless, "shop")}, "retry p1"},
		{"the undo has cost a service", []Event{broken, harmful}, "os patch shop --node web1"},
		{"that version is gone", []Event{broken, harmful, NotReinstalled{"shop"}}, "os undo p1 libssl3 --node web1"},
		{"that version stays from then on", []Event{broken, harmful, failure("p2", "shop", wasFailing), other}, "os undo p1 cron libc6 --node web1"},
		{"an old repair has no say", []Event{failure("p1", "shop"), first, InService{"web1"}}, ""},
	} {
		got := ""
		if w, found := ways(after(row.events...))["web1"]; found {
			got = strings.TrimSuffix(Advice(w, model.Advice{}).Offers[0], " @web")
		}
		if got != row.want {
			t.Errorf("%s: the next step is %q, want %q", row.name, got, row.want)
		}
	}
}

func TestWhatStaysHeld(t *testing.T) {
	broken, inVain := failure("p1", all), undo(DidNotHelp, "shop")
	twoSteps := []Event{broken, inVain, healthyWith("cron libc6"), undo(Helped, "libssl3")}
	together := []Event{broken, whole(undo(Helped, all))}
	twoServices := failure("p1", "blog shop", func(f *Failure) {
		f.Blame.Lost, f.Blame.Uses = list("blog.service shop.service"), map[string][]string{"blog.service": {"blog"}, "shop.service": {"shop"}}
	})
	later, runsIt := night.Add(24*time.Hour), func(string) bool { return true }
	then := func(events []Event, more ...Event) []Event { return slices.Concat(events, more) }
	for _, row := range []struct {
		name                  string
		events                []Event
		held, unproven, toTry string
	}{
		{"no step has helped yet", []Event{broken}, all, "", ""},
		{"the first step helps", []Event{broken, healthyWith("cron libc6 libssl3"), undo(Helped, "shop")}, "shop", "", ""},
		{"the second step helps", twoSteps, "libssl3", "shop", ""},
		{"the trial passes", then(twoSteps, Proved{Began: later, Tried: second("shop"), Runs: runsIt}), "libssl3", "", ""},
		{"the trial fails", then(twoSteps, failure("p2", "shop"), undo(Helped, "shop")), "libssl3 shop", "", ""},
		{"there is no third try", []Event{failure("p1", "shop"), inVain, InService{"web1"}, failure("p2", "shop"), inVain}, "shop", "", ""},
		{"a step brings one of two services back", []Event{twoServices, undo(DidNotHelp, "blog shop")}, "blog", "shop", ""},
		{"an unknown outcome proves nothing", []Event{failure("p1", "shop"), undo(Unknown, "shop")}, "shop", "", ""},
		{"a healthy host", []Event{undo(Helped, "cron")}, "cron", "", ""},
		{"one source is one culprit", []Event{failure("p1", "libssl3 openssl"), undo(Helped, "libssl3 openssl")}, "libssl3 openssl", "", ""},
		{"several sources", together, all, "", all},
		{"several runs", []Event{failure("p1", "bash"), failure("p2", "cron", wasFailing), whole(undo(Helped, "bash cron"))},
			"bash cron", "", "bash cron"},
		{"an update that came to a broken host", []Event{failure("p1", "shop"), failure("p2", "cron", wasFailing)}, "shop", "", ""},
		{"an update that broke the host anew", []Event{failure("p1", "shop"), failure("p2", "cron")}, "shop cron", "", ""},
		{"one of them is bad", then(together, failure("p2", "cron"), undo(Helped, "cron")), "libc6 libssl3 shop cron", "", "libc6 libssl3 shop"},
		{"all but one are good", then(together, Proved{Began: later, Named: second("cron libc6 libssl3"), Runs: runsIt}), "shop", "", ""},
		{"dpkg has refused", []Event{refused}, "forge", "fix", ""},
		{"acknowledged", []Event{broken, inVain, Acknowledged{"p1"}, Settled{func(name string) bool { return name == "cron" }}}, "cron", "shop", ""},
		{"nobody is offered it", then(twoSteps, Aged{At: night.AddDate(1, 0, 0), Current: map[string]bool{"libssl3 2": true}}), "libssl3", "", ""},
	} {
		var held, unproven, toTry []string
		for _, c := range after(row.events...) {
			held, unproven = append(held, without(c.Subjects, Unproven(c))...), append(unproven, Unproven(c)...)
			toTry = append(toTry, HeldTogether(c)...)
		}
		if !slices.Equal(held, second(row.held)) || !slices.Equal(unproven, second(row.unproven)) || !slices.Equal(toTry, list(row.toTry)) {
			t.Errorf("%s: %q are held, %q are unproven, and %q are offered for a try", row.name, held, unproven, toTry)
		}
	}
}

// crowd is a run in which many hosts fail alike.
func crowd(size int) (e Failed, hosts []string) {
	for i := range size {
		hosts = append(hosts, fmt.Sprintf("web%04d", i))
		e = append(e, failure("p1", all, func(f *Failure) { f.FailedHost = hosts[i] })...)
	}
	return e, hosts
}

// A command may have model.MaxText bytes, which the names of a thousand hosts exceed.
func TestAThousandHostsNeedFewCasesAndOneUndo(t *testing.T) {
	e, hosts := crowd(1000)
	s := after(e)
	if got := Next(ways(s)[hosts[999]]).Command(); got != "os undo p1 shop @web" || len(s) > model.FewHosts {
		t.Errorf("%d cases offer %s", len(s), got)
	}
}

// Whatever comes of each step, no host gets one twice, none is forgotten, and no event changes the state that it was applied to.
func TestAutomaticStepsComeToAnEnd(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		e, hosts := crowd(1 + random.IntN(14))
		s, broken, had := after(e), hosts, map[string]bool{}
		var taken []Taken
		for {
			open := s.RollbackPlans("web", func(host string) bool { return slices.Contains(broken, host) })
			a, found := Automatic(open, "p1", hosts, taken)
			if len(open) != len(broken) || len(taken) > 3*len(hosts) {
				t.Fatalf("seed %d: after %d steps, %d of %d broken hosts have a way", seed, len(taken), len(open), len(broken))
			}
			if !found {
				break
			}
			step := Taken{Packages: a.Packages, Hosts: a.Hosts, Reached: a.Hosts[:1+random.IntN(len(a.Hosts))]}
			ended := Undone{By: machine.Item{Run: "u"}, Of: a.Run, Packages: a.Packages, Hosts: map[string]Attempt{}}
			for _, host := range step.Reached {
				key := fmt.Sprint(host, a.Packages)
				if had[key] {
					t.Fatalf("seed %d: %s comes twice", seed, key)
				}
				had[key] = true
				result := []Result{Helped, DidNotHelp, DidNotHelp, AptFailed, CannotGoBack}[random.IntN(5)]
				ended.Hosts[host] = undo(result, cmp.Or(strings.Join(a.Packages, " "), all)).Hosts["web1"]
				broken = filter(broken, func(one string) bool { return one != host || result != Helped })
			}
			before, was := s, fmt.Sprint(s)
			if s, taken = Apply(s, ended), append(taken, step); fmt.Sprint(before) != was {
				t.Fatalf("seed %d: an event has changed an earlier state", seed)
			}
		}
	}
}
