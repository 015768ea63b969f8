package app

import (
	"debug/buildinfo"
	"fmt"
	"net/http"
	"runtime/debug"
	"slices"
	"strings"

	"alsbot/runs"
	"alsbot/store"
)

// caller is the kind of program that sent a request over the socket.
type caller int

const (
	otherCaller    caller = iota // The caller sends its version, or is a program such as curl.
	novemberCaller               // The caller is the command line of 2026-11-24.
	decemberCaller               // The caller is the command line of 2026-12-23 or 2026-12-24.
)

// callerOf tells the early command lines apart. They send identical requests, and some answers can't be put into a form that
// both read. The caller's program file decides. The bot may not read that file if root is the caller; it then assumes the last
// early release that has served this store.
func (ad *admin) callerOf(r *http.Request) caller {
	if r.Header.Get(VersionHeader) != "" || !strings.HasPrefix(r.UserAgent(), "Go-http-client/") {
		return otherCaller
	}
	pid, _ := r.Context().Value(processKey{}).(int32)
	info, err := buildinfo.ReadFile(fmt.Sprintf("/proc/%d/exe", pid))
	if err == nil && strings.HasSuffix(info.Path, "/cmd/alsbot") {
		return builtAs(info)
	}
	last := decemberCaller
	err = ad.app.store.View(r.Context(), func(tx store.Tx) (err error) {
		last, err = lastEarlyRelease(tx)
		return err
	})
	if err != nil {
		ad.app.log.Warn("reading which release has served this store", "error", err)
	}
	return last
}

// builtAs returns which early release a program is. Only releases after November contain the etcd client.
func builtAs(info *debug.BuildInfo) caller {
	if slices.ContainsFunc(info.Deps, func(m *debug.Module) bool { return strings.HasPrefix(m.Path, "go.etcd.io/etcd/") }) {
		return decemberCaller
	}
	return novemberCaller
}

// lastEarlyRelease reads the audit log. The release of November recorded runs and no starts. Those of December recorded starts
// with a commit as their version, and later ones with a version such as 1.0.0+COMMIT. Without a trace of either, it is December.
func lastEarlyRelease(tx store.Tx) (caller, error) {
	last := decemberCaller
	err := runs.EachEntry(tx, func(en runs.Entry) bool { // The newest entry comes first.
		switch {
		case en.By == runs.System && en.Action == "started":
			last = decemberCaller
			return strings.Contains(en.Detail, "+")
		case en.Run != "":
			last = novemberCaller
		}
		return true
	})
	return last, err
}
