package baseline

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	lan    = "2: eth0 inet 192.0.2.1/24 scope global eth0\n"
	vpn    = "3: tun0 inet 198.51.100.1 peer 198.51.100.9/32 scope global tun0\n"
	onBoth = "192.0.2.1 198.51.100.1"
)

// listening returns a look at a host with some addresses, on which shop has some properties and listens on port 5432 of some.
func listening(shop, bound, addresses, rest string) Observation {
	var ports strings.Builder
	for address := range strings.FieldsSeq(bound) {
		fmt.Fprintf(&ports, "LISTEN 0 1 %s:5432 *:* cgroup:/system.slice/shop.service\n", address)
	}

	return Read(answer(shop, rest+"\nhost:ports\n"+ports.String()+"host:addresses\n1: lo inet 127.0.0.1/8 scope host lo\n"+addresses))
}

func TestWhichAddressesAreLost(t *testing.T) {
	const (
		lease     = "2: eth0 inet 192.0.2.%d/24 scope global dynamic eth0\n"
		temporary = "2: eth0 inet6 2001:db8::%d/64 scope global temporary dynamic\n"
		floating  = "2: eth0 inet 192.0.2.50/32 scope global eth0\n"
		bridge    = "4: br-1f inet 172.18.0.1/16 scope global br-1f\n"
	)
	keepalived := "\nId=keepalived.service\n" + strings.ReplaceAll(enabled, " ", "\n")

	for name, row := range map[string]struct {
		bound, has, boundAfter, hasAfter, units string
		want                                    []LossKind
	}{
		"nothing changes":        {bound: onBoth, has: lan + vpn, boundAfter: onBoth, hasAfter: lan + vpn},
		"it listens everywhere":  {bound: onBoth, has: lan + vpn, boundAfter: "*", hasAfter: lan + vpn},
		"it has missed one":      {bound: onBoth, has: lan + vpn, boundAfter: "192.0.2.1", hasAfter: lan + vpn, want: []LossKind{AddressClosed}},
		"the VPN is down":        {bound: onBoth, has: lan + vpn, boundAfter: onBoth, hasAfter: lan, want: []LossKind{AddressGone}},
		"the port is closed":     {bound: onBoth, has: lan + vpn, hasAfter: lan + vpn, want: []LossKind{PortClosed}},
		"Java's spelling":        {bound: "[::ffff:192.0.2.1]", has: lan, boundAfter: "192.0.2.1%eth0", hasAfter: lan},
		"loopback has changed":   {bound: "127.0.0.1", boundAfter: "[::1]", want: []LossKind{AddressClosed}},
		"a new lease":            {bound: "192.0.2.7", has: fmt.Sprintf(lease, 7), boundAfter: "192.0.2.8", hasAfter: fmt.Sprintf(lease, 8)},
		"no lease yet":           {bound: "192.0.2.7", has: fmt.Sprintf(lease, 7), boundAfter: "*", want: []LossKind{AddressGone}},
		"a temporary address":    {bound: "[2001:db8::7] 192.0.2.1", has: lan + fmt.Sprintf(temporary, 7), boundAfter: "192.0.2.1", hasAfter: lan},
		"a failover":             {bound: "192.0.2.50", has: lan + floating, boundAfter: "192.0.2.50", hasAfter: lan, units: keepalived},
		"an address by hand":     {bound: "192.0.2.50", has: lan + floating, boundAfter: "*", hasAfter: lan, want: []LossKind{AddressGone}},
		"a network of Docker's":  {bound: "172.18.0.1 192.0.2.1", has: lan + bridge, boundAfter: "192.0.2.1", hasAfter: lan},
		"another host's address": {bound: "192.0.2.50", has: lan, boundAfter: "192.0.2.50", hasAfter: lan},
	} {
		b := Take(listening(enabled, row.bound, row.has, row.units), usual)
		after := listening(enabled, row.boundAfter, row.hasAfter, row.units)

		if lost, _ := b.Compare(after, nil); !slices.Equal(kinds(lost), row.want) {
			t.Errorf("%s: the losses are %v", name, lost)
		}
		if lost, _ := b.Compare(after, Patterns{"addresses", "ports"}); len(lost) > 0 {
			t.Errorf("%s: ignored parts have the losses %v", name, lost)
		}
	}
}

func TestAServiceThatStartedBeforeItsAddressGetsOneRestart(t *testing.T) {
	const (
		anew  = enabled + "InvocationID=2 "
		down  = anew + "ActiveState=failed"
		never = time.Hour
	)

	for name, row := range map[string]struct {
		shop, bound    string
		comes          time.Duration
		isFutile       bool
		protected      Patterns
		orders         int
		lost           []LossKind
		endsWithinMins int
	}{
		"it runs without it":     {shop: anew, bound: "192.0.2.1", comes: 15 * time.Second, orders: 1, endsWithinMins: 1},
		"it runs without any":    {shop: anew, comes: 15 * time.Second, orders: 1, endsWithinMins: 1},
		"it has failed":          {shop: down, comes: 100 * time.Second, orders: 1, endsWithinMins: 3},
		"it was there at once":   {shop: anew, bound: "192.0.2.1", orders: 1, endsWithinMins: 1},
		"the restart is in vain": {shop: anew, bound: "192.0.2.1", isFutile: true, orders: 1, lost: []LossKind{AddressClosed}, endsWithinMins: 2},
		"os.never_restart":       {shop: anew, bound: "192.0.2.1", protected: Patterns{"shop"}, lost: []LossKind{AddressClosed}, endsWithinMins: 2},
		"it never comes":         {shop: down, comes: never, lost: []LossKind{AddressGone, Failed}, endsWithinMins: 4},
	} {
		w := Watch{Rules: usual, Baseline: Take(listening(enabled, onBoth, lan+vpn, ""), usual), Patience: time.Minute, MayRestart: true,
			NeverStart: row.protected, IsTrial: func([]string) bool { return false }}

		orders, passed := 0, time.Duration(0)
		shop, bound, has := row.shop, row.bound, lan
		for next := (Next{Wait: 1}); next.Wait > 0; passed += next.Wait {
			if passed >= row.comes {
				has = lan + vpn
			}

			next = w.See(listening(shop, bound, has, ""), time.Unix(1, 0).Add(passed))
			orders += len(next.Start) + len(next.Retry)
			if len(next.Start)+len(next.Retry) > 0 && has != lan && !row.isFutile {
				shop, bound = enabled+"InvocationID=3", onBoth
			}
		}

		if orders != row.orders || !slices.Equal(kinds(w.Check.Lost), row.lost) || passed > time.Duration(row.endsWithinMins)*time.Minute {
			t.Errorf("%s: %d orders leave the losses %v after %s", name, orders, w.Check.Lost, passed)
		}
	}
}

// The watch of a new process of alsbot gets the orders from the step's record, and sees only the service that has come of them.
func TestARestartedServiceIsObservedAfterACrashOfAlsbot(t *testing.T) {
	before := Take(listening(enabled, onBoth, lan+vpn, ""), usual)
	restarted := listening(enabled+"InvocationID=3", onBoth, lan+vpn, "")

	for name, row := range map[string]struct {
		started    []string
		retried    []Loss
		isObserved bool
	}{
		"alsbot has restarted it":   {retried: []Loss{{Name: "shop.service", Kind: AddressClosed}}, isObserved: true},
		"alsbot has started it":     {started: []string{"shop.service"}, isObserved: true},
		"it needed no second start": {},
	} {
		w := Watch{Rules: usual, Baseline: before, Patience: time.Minute, MayRestart: true, IsTrial: func([]string) bool { return false }}
		w.Check.Started = row.started
		w.Check.Retried = row.retried

		next := w.See(restarted, time.Unix(1, 0))

		if goesOn := next.Wait > 0; goesOn != row.isObserved || len(w.Check.Lost) > 0 {
			t.Errorf("%s: the next look is in %s, and the losses are %v", name, next.Wait, w.Check.Lost)
		}
	}
}

func TestForwardingIsLostOnlyIfItWasOn(t *testing.T) {
	with := func(value string) Observation {
		return Read(answer(enabled, "host:forwarding\nnet.ipv4.ip_forward "+value))
	}

	for _, row := range []struct {
		was, is string
		isLost  bool
	}{{"1", "0", true}, {"1", "1", false}, {"0", "0", false}, {"0", "1", false}} {
		if lost, _ := Take(with(row.was), usual).Compare(with(row.is), nil); (len(lost) > 0) != row.isLost || NeedsPerson(lost) != row.isLost {
			t.Errorf("%+v has the losses %v", row, lost)
		}
	}
}
