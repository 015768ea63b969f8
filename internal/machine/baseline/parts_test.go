package baseline

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func kinds(losses []Loss) (all []LossKind) {
	for _, loss := range losses {
		all = append(all, loss.Kind)
	}
	return all
}

func TestEachKindHasItsWords(t *testing.T) {
	for _, kind := range slices.Concat(failingKinds, []LossKind{Removed, Renamed, Moved, Ended, Expected}) {
		words := Loss{Kind: kind, Name: "shop.service"}.Words("there", "web1")
		if words.Clause == "" || strings.Contains(fmt.Sprint(words), "{n") {
			t.Errorf("the loss %s has the words %+v", kind, words)
		}
	}
	for _, kind := range riskKinds {
		if kind == BadRestart { // Its cure has commands of alsbot, so package failedhost words it.
			continue
		}
		if words := (RestartRisk{Kind: kind, Name: "shop.service"}).Words("there"); words.Clause == "" || words.Fix == "" {
			t.Errorf("the hazard %s has the words %+v", kind, words)
		}
	}
}

func TestABaselineOfRelease130StillFindsItsLosses(t *testing.T) {
	const stored = `{"services":[{"name":"shop.service","ports":[{"number":80,"public":true}],"invocation":"1","pid":7}],` +
		`"units":["shop.socket"],"mounts":[{"point":"/srv"}]}`
	var b Baseline
	if err := json.Unmarshal([]byte(stored), &b); err != nil {
		t.Fatal(err)
	}
	const whole = "host:ports\nLISTEN 0 1 *:80 *:* cgroup:/system.slice/shop.service\nhost:mounts\n/srv xfs\n"
	if lost, reported := b.Compare(Read(answer(enabled, whole+"host:firewall\ninet filter input 3 0")), nil); len(lost)+len(reported) > 0 {
		t.Errorf("a healthy host has the losses %v %v", lost, reported)
	}
	bare := Read(answer(enabled, "host:ports\nhost:mounts"))
	if lost, _ := b.Compare(bare, nil); !slices.Equal(kinds(lost), []LossKind{Unmounted, PortClosed}) {
		t.Errorf("the losses are %v", lost)
	}
	if lost, _ := b.Compare(bare, Patterns{"ports", "mounts"}); len(lost) > 0 {
		t.Errorf("ignored parts have the losses %v", lost)
	}
}

func TestAServiceThatOnlyLacksItsPortGetsFifteenMinutes(t *testing.T) {
	const listens = "host:ports\nLISTEN 0 1 %s:80 *:* cgroup:/system.slice/shop.service"
	open := fmt.Sprintf(listens, "*")
	for name, row := range map[string]struct {
		before     string
		opens      time.Duration
		isLost     bool
		endsWithin time.Duration
	}{
		"after 14 minutes":  {before: "host:ports", opens: 14 * time.Minute, endsWithin: 15 * time.Minute},
		"never":             {before: "host:ports", opens: time.Hour, isLost: true, endsWithin: 16 * time.Minute},
		"only on localhost": {before: fmt.Sprintf(listens, "127.0.0.1"), opens: time.Hour, isLost: true, endsWithin: 2 * time.Minute},
	} {
		w := Watch{Rules: usual, Baseline: Take(Read(answer(enabled, open)), usual), Patience: time.Minute,
			IsTrial: func([]string) bool { return true }}
		passed := time.Duration(0)
		for next := (Next{Wait: 1}); next.Wait > 0; passed += next.Wait {
			ports := map[bool]string{true: row.before, false: open}[passed < row.opens]
			next = w.See(Read(answer(enabled, ports)), time.Unix(1, 0).Add(passed))
		}
		if isLost := len(w.Check.Lost) > 0; isLost != row.isLost || passed > row.endsWithin {
			t.Errorf("a port that opens %s has the losses %v after %s", name, w.Check.Lost, passed)
		}
	}
}

// withContainer returns a look at a host whose Docker has one container. The fields replace those of one that runs.
func withContainer(fields, rest string) Observation {
	return Read(answer(enabled+" Id=docker.service", `host:containers
{"Name":"/db","Status":"running","Started":"1970-01-01T00:00:01Z","Policy":"always"`+fields+"}\nnow 1000\nstatus 0\n"+rest))
}

func TestARepairedContainerGetsDockersNextTry(t *testing.T) {
	const waits, runs = `,"Status":"restarting","Restarts":9`, `,"Restarts":10,"Started":"1970-01-01T00:01:00Z"`
	for tried, isLost := range map[time.Duration]bool{55 * time.Second: false, 2 * time.Minute: true} {
		w := Watch{Rules: usual, Baseline: Take(withContainer("", ""), usual), Patience: 5 * time.Second,
			IsTrial: func([]string) bool { return true }}
		passed := time.Duration(0)
		for next := (Next{Wait: 1}); next.Wait > 0; passed += next.Wait {
			next = w.See(withContainer(map[bool]string{true: waits, false: runs}[passed < tried], ""), time.Unix(1, 0).Add(passed))
		}
		if len(w.Check.Lost) > 0 != isLost {
			t.Errorf("a container that Docker tries after %s has the losses %v", tried, w.Check.Lost)
		}
	}
}

func TestWhichContainersLast(t *testing.T) {
	for fields, want := range map[string]struct{ lasts, restartRisk bool }{
		``:                                     {lasts: true},
		`,"Policy":"no"`:                       {lasts: true, restartRisk: true},
		`,"Policy":"on-failure"`:               {lasts: true, restartRisk: true},
		`,"Policy":"no","Project":"/srv/shop"`: {lasts: true},
		`,"Policy":"no","Started":"1970-01-01T00:16:30Z"`: {},
		`,"Policy":"no","AutoRemove":true`:                {},
		`,"Policy":"no","OneOff":"True"`:                  {},
		`,"Policy":"no","Network":"github_network_1f"`:    {},
		`,"Labels":["com.hashicorp.nomad.alloc_id"]`:      {},
		`,"Status":"paused"`:                              {},
		`,"Name":"/$(reboot)"`:                            {},
	} {
		l := withContainer(fields, "host:starters\ndocker.service /srv/shop")
		lasts := slices.ContainsFunc(Take(l, usual).Names(), IsContainer)
		if restartRisks := l.RestartRisks(usual); lasts != want.lasts || (len(restartRisks) > 0) != want.restartRisk {
			t.Errorf("%s: lasts is %t, and the hazards are %v", fields, lasts, restartRisks)
		}
	}
}

func TestAPartOfDockersAnswerIsNoAnswer(t *testing.T) {
	b := Take(withContainer("", ""), usual)
	for lines, want := range map[string]LossKind{
		"status 124": Silent,
		"Cannot connect to the Docker daemon\npartial\nnow 1000\nstatus 0": Silent,
		"Error: No such container: 1f\npartial\nnow 1000\nstatus 0":        Missing,
	} {
		l := Read(answer(enabled+" Id=docker.service", "host:containers\n"+lines))
		if lost, _ := b.Compare(l, nil); !slices.Equal(kinds(lost), []LossKind{want}) {
			t.Errorf("after %q, the losses are %v", lines, lost)
		}
	}
}

func TestASocketMayHaveAProcessIDInItsName(t *testing.T) {
	with := func(path string) Observation {
		return Read(answer(enabled, "host:ports\nhost:sockets\n"+path+"\nhost:holders\nu_str "+path+" /system.slice/shop.service shop"))
	}
	b := Take(with("/var/run/shop/control.812"), usual)
	for path, isLost := range map[string]bool{"/run/shop/control.90211": false, "/run/shop/other": true} {
		if lost, _ := b.Compare(with(path), nil); (len(lost) > 0) != isLost {
			t.Errorf("with %s, the losses are %v", path, lost)
		}
	}
}

func TestPassingRulesAreNoPartOfTheFirewall(t *testing.T) {
	l := Read(answer(enabled, "host:firewall\ninet f2b-table input 1 0\nip6 filter input 3 3\nip filter input 1 1\nip filter other 9 2"))
	if got := Take(withContainer("", "host:firewall\nip raw other 1 0"), usual).Tables; len(got) > 0 {
		t.Errorf("beside Docker, the tables are %v", got)
	}
	if got := Take(l, usual).Tables; !slices.Equal(got, []Table{{Family: "ip", Name: "filter"}}) {
		t.Errorf("the tables are %v", got)
	}
}
