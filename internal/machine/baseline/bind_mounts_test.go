package baseline

import (
	"cmp"
	"slices"
	"testing"
	"time"
)

// mounting returns a look at a host whose container db has some mounts. The host has some besides its root and /run.
func mounting(id, host, container string) Observation {
	return withContainer(`,"PID":812,"ID":"`+id+`"`, "host:mounts\n/ ext4\n/run tmpfs\n/run/user/1 tmpfs\n/srv/share nfs\n"+
		"host:fstab\n/srv/share auto\nhost:bind-mounts\nhost 8:1 - / /\nhost 0:24 - / /run\n"+host+"\n812 0:60 - / /\n"+container)
}

func TestWhichBindMountsAreStale(t *testing.T) {
	const (
		share      = "host 0:50 - / /srv/share"
		ofShare    = "812 0:50 - /photos /data"
		underShare = "812 8:1 - /srv/share/photos /data"
		socket     = "812 0:24 - /docker.sock /run/docker.sock"
		parent     = "812 8:1 - /srv /all\n"
	)

	for name, row := range map[string]struct {
		host, mounts, hostAfter, mountsAfter, newID string
		stale                                       string
	}{
		"a share with a new device":  {host: share, mounts: ofShare, hostAfter: "host 0:51 - / /srv/share", mountsAfter: "812 0:51 - /photos /data"},
		"a share that came late":     {host: share, mounts: ofShare, hostAfter: share, mountsAfter: underShare, stale: "/srv/share/photos"},
		"a share that was remounted": {host: share, mounts: ofShare, hostAfter: "host 0:51 - / /srv/share", mountsAfter: ofShare, stale: "/srv/share/photos"},
		"a late share below a mount": {host: share, mounts: parent + "812 0:50 - / /all/share", hostAfter: share, mountsAfter: parent, stale: "/srv/share"},
		"a new socket":               {mounts: socket, mountsAfter: "812 0:24 deleted /docker.sock /run/docker.sock", stale: "/run/docker.sock"},
		"it was stale before":        {host: share, mounts: underShare, hostAfter: share, mountsAfter: underShare},
		"a login has ended":          {host: "host 0:70 - / /run/user/1", mounts: "812 0:70 - / /host/run/user/1"},
		"a new container":            {mounts: socket, newID: "2f"},
	} {
		b := Take(mounting("1f", row.host, row.mounts), usual)
		lost, _ := b.Compare(mounting(cmp.Or(row.newID, "1f"), row.hostAfter, row.mountsAfter), nil)

		if stale := append(lost, Loss{})[0].Detail; stale != row.stale || BlamesNoPackage(lost) != (stale != "") {
			t.Errorf("%s: the losses are %v", name, lost)
		}
	}
}

func TestWhichContainersGetOneRestart(t *testing.T) {
	const socket = "812 0:24 - /docker.sock /run/docker.sock"
	stale := mounting("1f", "", "812 0:24 deleted /docker.sock /run/docker.sock")

	for name, row := range map[string]struct {
		look     Observation
		never    Patterns
		restarts int
	}{
		"a stale mount":            {look: stale, restarts: 1},
		"os.never_restart":         {look: stale, never: Patterns{"db"}},
		"with its suffix":          {look: stale, never: Patterns{"db.container"}},
		"Docker couldn't start it": {look: withContainer(`,"Status":"exited","Error":"cannot assign requested address"`, ""), restarts: 1},
		"somebody has stopped it":  {look: withContainer(`,"Status":"exited"`, "")},
		"it has no policy":         {look: withContainer(`,"Status":"exited","Policy":"no","Error":"no such file"`, "")},
	} {
		b := Take(mounting("1f", "", socket), usual)
		b.Mounts = nil
		w := Watch{Rules: usual, Baseline: b, Patience: time.Minute, MayRestart: true, NeverStart: row.never}

		var retried []Loss
		for next, now := (Next{Wait: 1}), time.Unix(1, 0); next.Wait > 0; now = now.Add(next.Wait) {
			next = w.See(row.look, now)
			retried = append(retried, next.Retry...)
		}

		if len(retried) != row.restarts || !slices.Equal(retried, w.Check.Retried) || len(w.Check.Lost) != 1 {
			t.Errorf("%s: the restarts are %v, and the losses %v", name, retried, w.Check.Lost)
		}
	}
}
