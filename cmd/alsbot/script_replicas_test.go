package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"alsbot/sim/loopback"
	"alsbot/store/etcdtest"
)

// etcdServer starts the etcd that scripts share, once one needs it.
var etcdServer func() *etcdtest.Cluster

var etcdPrefixes atomic.Int64

// cmdUseEtcd sets the engine for the bots and for the command line.
func cmdUseEtcd(ts *testscript.TestScript, _ bool, _ []string) {
	stageOf(ts).onEtcd(ts.Setenv)
}

func (st *stage) onEtcd(setenv func(name, value string)) {
	etcdtest.Need(st.t) // the script fails, not the test that owns the server
	for _, kv := range []string{
		"ALSBOT_STORE__ENGINE=etcd", "ALSBOT_STORE__ETCD__ENDPOINTS=" + strings.Join(etcdServer().Endpoints(), ","),
		fmt.Sprintf("ALSBOT_STORE__ETCD__PREFIX=/script%d/", etcdPrefixes.Add(1)), "ALSBOT_STORE__ETCD__LEASE=3s",
	} {
		st.botEnv = append(st.botEnv, kv)
		name, value, _ := strings.Cut(kv, "=")
		setenv(name, value)
	}
}

// scriptsOnEtcd holds that what people do is the same on both engines.
func scriptsOnEtcd(t *testing.T) {
	play(t, testscript.Params{
		Files: scripts("approvals", "backups", "cancel", "crash", "daily", "forms", "patch_install", "schedule"),
		Cmds:  scriptWords(),
		Setup: func(env *testscript.Env) error {
			err := setUp(env)
			env.Values["stage"].(*stage).onEtcd(env.Setenv)
			return err
		},
	})
}

func cmdStandBy(ts *testscript.TestScript, _ bool, _ []string) {
	st := stageOf(ts)
	dir := filepath.Join(st.dir, "standby")
	ts.Check(os.MkdirAll(dir, 0o700))
	socket := filepath.Join(dir, "alsbot.sock")
	next := &stage{dir: dir, scene: st.scene, botEnv: append(append([]string{}, st.botEnv...),
		"ALSBOT_STORE__PATH="+filepath.Join(dir, "alsbot.db"), "ALSBOT_ADMIN__SOCKET="+socket, "ALSBOT_ADMIN__LISTEN="+loopback.Free(ts))}
	if st.http != "" {
		next.http = loopback.Free(ts)
		next.botEnv = append(next.botEnv, "ALSBOT_HTTP__LISTEN="+next.http)
		st.scene.Workspace.SetRequestURL("http://" + next.http)
	}
	next.launch(ts, nil)
	next.await(ts, "the second replica to stand by", func() bool {
		return next.listening("unix", socket) && strings.Contains(next.log(), "this replica stands by")
	})
	st.next = next
}

func cmdTakeOver(ts *testscript.TestScript, _ bool, _ []string) {
	st := stageOf(ts)
	next := st.next
	next.await(ts, "the second replica to serve", next.serves)
	if first := st.bot; first != nil { // after a reload, it stands by
		ts.Defer(func() { _ = first.Process.Kill() })
	}
	st.bot, st.exited, st.next = next.bot, next.exited, nil
	ts.Setenv("ALSBOT_ADMIN__SOCKET", filepath.Join(next.dir, "alsbot.sock"))
}
