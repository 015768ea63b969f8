package baseline

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// test/system/systemd has the rules on real hosts. These tests have the answers that those hosts can't give.

const running = "LoadState=loaded ActiveState=active SubState=running MainPID=7 InvocationID=1 "

// answer returns the output of a host with the service shop, whose properties are separated by blanks.
func answer(shop, rest string) []byte {
	return []byte("Welcome!\nhost:clock\n1000\nhost:units\nId=multi-user.target\nNames=default.target\nLoadState=loaded\n\n" +
		"Id=shop.socket\nLoadState=loaded\nActiveState=active\n\n" +
		"Id=shop.service\n" + strings.Join(strings.Fields(shop), "\n") + "\n" + rest + "\nhost:end\n")
}

const enabled = running + "UnitFileState=enabled WantedBy=multi-user.target "

var usual = Rules{Observe: UsualObservation}

func TestWhichServicesLast(t *testing.T) {
	for properties, want := range map[string]struct{ lasts, restartRisk bool }{
		enabled:                            {lasts: true},
		enabled + "TriggeredBy=shop.timer": {},
		running + "UnitFileState=disabled RequiredBy=multi-user.target":  {lasts: true},
		running + "UnitFileState=disabled":                               {lasts: true, restartRisk: true},
		running + "UnitFileState=disabled TriggeredBy=shop.path":         {},
		running + "UnitFileState=disabled BusName=org.shop":              {},
		running + `UnitFileState=disabled WantedBy="dev-a\\x2db.device"`: {},
		running + "UnitFileState=transient":                              {},
		running + "UnitFileState=static":                                 {},
	} {
		l := Read(answer(properties, ""))
		if lasts, restartRisks := Take(l, usual).Has("shop.service"), l.RestartRisks(usual); lasts != want.lasts || (len(restartRisks) > 0) != want.restartRisk {
			t.Errorf("%s: lasts is %t, and the hazards are %v", properties, lasts, restartRisks)
		}
	}
}

func TestWhichMountsLast(t *testing.T) {
	l := Read(answer(enabled, "host:mounts\n/ ext4\n/run/user/1 tmpfs\n/home autofs\n/home/ann nfs\n/tank zfs\n/usb vfat\n/srv xfs\n"+
		"/var/lib/docker xfs\n/var/lib/docker/volumes/a/_data nfs\n/srv/docker/merged overlay\n"+
		"host:fstab\n/srv/ auto\n/usb noauto\n/var/lib/docker auto"))
	want := []Mount{{Point: "/srv"}, {Point: "/tank"}, {Point: "/usb", ByHand: true}, {Point: "/var/lib/docker"}}
	if got := Take(l, usual).Mounts; !slices.Equal(got, want) {
		t.Errorf("the mounts are %v", got)
	}
}

func TestAMountThatWasMadeByHandIsARestartRiskAndIsLostWithinATurn(t *testing.T) {
	l := Read(answer(enabled, "host:mounts\n/ ext4\n/srv xfs\n/etc/pve fuse"))
	if restartRisks := l.RestartRisks(usual); len(restartRisks) != 1 || restartRisks[0].Name != "/srv" {
		t.Errorf("the hazards are %v", restartRisks)
	}

	b, after := Take(l, usual), Read(answer(enabled, "host:mounts\n/ ext4\n/etc/pve fuse"))
	inTurn, _ := b.Compare(after, nil)
	if between := b.BetweenTurns().Recheck(after, usual); !slices.Equal(kinds(inTurn), []LossKind{Unmounted}) || len(between) > 0 {
		t.Errorf("the losses are %v in a turn, and %v between turns", inTurn, between)
	}
}

func TestAnOldSSNamesProcesses(t *testing.T) {
	const owner = ` *:* users:(("shop",pid=8,fd=6),("shop",pid=7,fd=6))` + "\n"
	b := Take(Read(answer(enabled, "host:ports\nLISTEN 0 511 [::]:80"+owner+"LISTEN 0 511 *:40000"+owner)), usual)
	want := Loss{Kind: PortClosed, Part: PartPorts, Name: "shop.service", Port: 80, MayBeSlow: true}
	closed := Read(answer(enabled, "host:ports"))
	if lost, _ := b.Compare(closed, nil); !slices.Equal(lost, []Loss{want}) {
		t.Errorf("the losses are %v", lost)
	}
	if lost, _ := b.Compare(closed, Patterns{"8?"}); len(lost) > 0 {
		t.Errorf("an ignored port is lost: %v", lost)
	}
}

func TestAWatchEndsWithTheRightResult(t *testing.T) {
	const starting = "ActiveState=activating SubState=start "
	for name, row := range map[string]struct {
		at     func(second int) string
		lost   LossKind
		starts int
	}{
		"a start of ten minutes":          {at: func(s int) string { return map[bool]string{true: starting}[s < 600] }},
		"a start without an end":          {at: func(int) string { return starting }, lost: Starting},
		"a crash in each start":           {at: func(s int) string { return fmt.Sprint(starting, "InvocationID=", s/5) }, lost: Crashing},
		"a crash every 25 s":              {at: func(s int) string { return fmt.Sprint("InvocationID=", s/25) }, lost: Crashing},
		"one more restart":                {at: func(s int) string { return fmt.Sprint("InvocationID=", min(s/10, 1)) }},
		"a failure":                       {at: func(int) string { return "ActiveState=failed" }, lost: Failed, starts: 1},
		"a daemon that has left its unit": {at: func(int) string { return "SubState=exited" }, lost: Stopped},
		"an exit for lack of work":        {at: func(int) string { return "ActiveState=inactive TriggeredBy=shop.socket" }, starts: 1},
	} {
		w := Watch{Rules: usual, Baseline: Take(Read(answer(enabled, "")), usual), Patience: time.Minute,
			IsTrial: func([]string) bool { return true }}
		starts := 0
		now := time.Unix(0, 0)
		for next := (Next{Wait: 1}); next.Wait > 0; now = now.Add(next.Wait) {
			next = w.See(Read(answer(enabled+row.at(int(now.Unix())), "")), now)
			starts += len(next.Start)
		}
		if lost := append(w.Check.Lost, Loss{})[0].Kind; lost != row.lost || starts != row.starts {
			t.Errorf("%s: the loss is %q after %d starts", name, lost, starts)
		}
	}
}

func TestAWatchStartsOnlyWhatItMay(t *testing.T) {
	const down = "ActiveState=inactive SubState=dead "
	for name, row := range map[string]struct {
		shop   string
		never  Patterns
		starts bool
	}{
		"a service that a boot would start":  {shop: enabled, starts: true},
		"os.never_restart lists another one": {shop: enabled, never: Patterns{"ledger"}, starts: true},
		"os.never_restart lists it":          {shop: enabled, never: Patterns{"shop"}},
		"os.never_restart has its pattern":   {shop: enabled, never: Patterns{"sh*.service"}},
		"a service that no boot would start": {shop: running + "UnitFileState=disabled "},
	} {
		w := Watch{Rules: usual, Baseline: Take(Read(answer(row.shop, "")), usual), Patience: time.Minute, NeverStart: row.never}
		next := w.See(Read(answer(row.shop+down, "")), time.Unix(0, 0))
		if slices.Contains(next.Start, "shop.service") != row.starts || len(w.Check.Lost) != 1 {
			t.Errorf("%s: it starts %q, and the losses are %v", name, next.Start, w.Check.Lost)
		}
	}
}

func TestARemovedServiceIsLostUnlessItsPortsStillListen(t *testing.T) {
	const port = "host:ports\nLISTEN 0 1 *:80 *:* cgroup:/system.slice/shop.service"

	for _, row := range []struct {
		before, after string
		isLost        bool
	}{{port, port, false}, {port, "host:ports", true}, {"host:ports", "host:ports", true}} {
		b := Take(Read(answer(enabled, row.before)), usual)
		after := Read(answer("LoadState=not-found ActiveState=inactive", row.after))

		if lost, reported := b.Compare(after, nil); (len(lost) > 0) != row.isLost || len(lost)+len(reported) != 1 {
			t.Errorf("%+v has the losses %v, and reports %v", row, lost, reported)
		}
		if lost := b.BetweenTurns().Recheck(after, usual); len(lost) > 0 {
			t.Errorf("%+v has the losses %v between turns", row, lost)
		}
	}
}

func TestWhichServicesAreGone(t *testing.T) {
	const stopped = "\nLoadState=loaded\nActiveState=inactive\n"
	l := Read(answer("LoadState=not-found ActiveState=inactive", "\nId=postgresql@15-main.service"+stopped+
		"\nId=postgresql@17-main.service"+stopped+"WantedBy=multi-user.target\n\nId=tunnel@a.service"+stopped+"host:boot\n1f"))

	if gone := l.Services().Gone; !slices.Equal(gone, []string{"postgresql@15-main.service", "shop.service"}) {
		t.Errorf("these are gone: %q", gone)
	}
}

// Whatever a host prints, the names that become arguments are those of units and packages.
func FuzzRead(f *testing.F) {
	f.Add(answer(enabled, "host:programs\nruns shop.service nginx\nstatus 1\nsaid nginx: [emerg] no\nowner nginx: /usr/sbin/nginx"))
	f.Add(answer(enabled+"Id=$(reboot).service", "host:crypttab\nvault none"))
	f.Add(answer(enabled+"NRestarts=3", "host:boot\nb1\nhost:exits\nshop.service crashed\nhost:disks\n/dev/sda1 1000 900 100 90% /\n"+
		"host:ports\nLISTEN 0 511 10.0.0.5:80 0.0.0.0:* users:((\"nginx\",pid=7,fd=6))\nhost:forwarding\nnet.ipv4.ip_forward 1\n"+
		"host:addresses\n2: eth0 inet 10.0.0.5/24 scope global eth0\nhost:owners\nscripts shop.service shop\n"+
		"host:sites\nsite a.example,a.example,127.0.0.1,80 502\nrepeats a.example,a.example,127.0.0.1,80 200 502\n"+
		"behind a.example 8000\ntargets 8000\nend"))
	f.Add(answer(enabled+"Id=docker.service", "host:containers\n"+
		`{"Name":"/db","PID":812,"Status":"running","Started":"1970-01-01T00:00:01Z","Policy":"always"}`+"\nnow 1000\nstatus 0\n"+
		"host:bind-mounts\nhost 8:1 - / /\n812 0:60 - / /\n812 8:1 - /srv/my\\040db /data"))
	f.Fuzz(func(t *testing.T, output []byte) {
		l := Read(output)
		services := l.Services()
		if l.Unread != "" && len(services.Running) > 0 {
			t.Errorf("%q run, although %s", services.Running, l.Unread)
		}

		names := slices.Concat(Take(l, usual).Names(), services.Running, services.Starting, services.Failed, services.Gone)
		for _, h := range l.RestartRisks(usual) {
			names = slices.Concat(names, h.Units, h.Packages)
		}
		if strings.ContainsAny(strings.Join(names, ""), " \n*?$'\"`;/") {
			t.Errorf("the names are %q", names)
		}
	})
}
