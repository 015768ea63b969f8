package main

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"alsbot/app"
	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

func cmdAnswer(ts *testscript.TestScript, _ bool, args []string) {
	st := stageOf(ts)
	re := pattern(ts, args)
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var got string
	err := st.scene.Workspace.Wait(ctx, func() bool {
		got = st.last.Text
		for _, m := range st.scene.Workspace.Ephemerals(st.speaker, st.channel)[st.seenBefore:] {
			got += "\n" + m.Text()
		}
		return re.MatchString(got)
	})
	if err != nil {
		ts.Fatalf("no answer like %s; it was:\n%s", re, got)
	}
}

// says reports whether a message matches. It is read twice over, so that a script names what it
// has to say and not in which order.
func says(m workspace.Message, re *regexp.Regexp) bool {
	return re.MatchString(m.Text() + "\n" + m.Text())
}

func cmdSee(ts *testscript.TestScript, _ bool, args []string) {
	st := stageOf(ts)
	re := pattern(ts, args)
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	ch := channel(ts)
	err := st.scene.Workspace.Wait(ctx, func() bool {
		return slices.ContainsFunc(st.scene.Workspace.Messages(ch), func(m workspace.Message) bool {
			return says(m, re)
		})
	})
	if err != nil {
		ts.Fatalf("no message like %s; the channel:\n%s", re, st.scene.Workspace.Transcript(ch))
	}
}

var runID = regexp.MustCompile(`Run ([0-9a-z]{10}):`)

func cmdRunShows(ts *testscript.TestScript, _ bool, args []string) {
	st := stageOf(ts)
	re := pattern(ts, args)
	if st.run == "" {
		ts.Fatalf("nobody asked for a run: %s", st.last.Text)
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var got []string
	shown, tried := false, map[string]bool{}
	err := st.scene.Workspace.Wait(ctx, func() bool {
		got = nil
		for _, ch := range allChannels() {
			for _, m := range st.scene.Workspace.Messages(ch) {
				if strings.Contains(m.Text(), st.run) {
					got = append(got, m.Text())
					shown = shown || !tried[m.Text()] && says(m, re)
					tried[m.Text()] = true
				}
			}
		}
		return shown
	})
	if err != nil {
		ts.Fatalf("run %s did not become %s:\n%s", st.run, re, strings.Join(got, "\n"))
	}
}

func cmdSeeNone(ts *testscript.TestScript, _ bool, args []string) {
	st := stageOf(ts)
	re := pattern(ts, args)
	for _, ch := range allChannels() {
		for _, m := range st.scene.Workspace.Messages(ch) {
			if re.MatchString(m.Text()) {
				ts.Fatalf("in %s stands:\n%s", ch, m.Text())
			}
		}
	}
}

func cmdSeeOnce(ts *testscript.TestScript, _ bool, args []string) {
	st := stageOf(ts)
	re := pattern(ts, args)
	n := 0
	for _, ch := range allChannels() {
		for _, m := range st.scene.Workspace.Messages(ch) {
			if says(m, re) {
				n++
			}
		}
	}
	if n != 1 {
		ts.Fatalf("%s is said %d times", re, n)
	}
}

// allChannels returns all channels of a scene.
func allChannels() []string {
	return []string{scene.Prod, scene.Approve, scene.Elsewhere, scene.Fresh, scene.Web}
}

// cmdAllSent reads the bot's metrics: a message is visible before the bot has
// recorded it.
func cmdAllSent(ts *testscript.TestScript, _ bool, _ []string) {
	st := stageOf(ts)
	st.await(ts, "all messages to be told", func() bool {
		return strings.Contains(string(st.get(ts, "/metrics")), "\nalsbot_outbox_rows 0\n")
	})
}

// cmdMetric waits until the bot's metrics match.
func cmdMetric(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 1 {
		ts.Fatalf("usage: metric REGEXP")
	}
	want, err := regexp.Compile(args[0])
	ts.Check(err)
	st := stageOf(ts)
	st.await(ts, "the metric "+args[0], func() bool { return want.Match(st.get(ts, "/metrics")) })
}

// socket returns the socket of the replica that serves.
func (st *stage) socket(ts *testscript.TestScript) string {
	return ts.MkAbs(cmp.Or(ts.Getenv("ALSBOT_ADMIN__SOCKET"), filepath.Join(st.dir, "alsbot.sock")))
}

// get asks the bot's socket.
func (st *stage) get(ts *testscript.TestScript, path string) []byte {
	client := &http.Client{Timeout: patience, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", st.socket(ts))
		},
	}}
	req, err := http.NewRequest(http.MethodGet, "http://alsbot"+path, nil)
	ts.Check(err)
	req.Header.Set(app.VersionHeader, app.Version())
	resp, err := client.Do(req)
	ts.Check(err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	ts.Check(err)
	return text
}

// runSince returns the ID of the run that the speaker has requested since a time, or "". Most commands get no answer with their ID.
func (st *stage) runSince(ts *testscript.TestScript, since time.Time) string {
	if _, err := os.Stat(st.socket(ts)); err != nil {
		return ""
	}
	var all []runs.Run
	ts.Check(json.Unmarshal(st.get(ts, "/runs?n=20"), &all))
	if i := slices.IndexFunc(all, func(r runs.Run) bool { return r.By.ID == st.speaker && r.Asked.After(since) }); i >= 0 {
		return all[i].ID
	}
	return ""
}
