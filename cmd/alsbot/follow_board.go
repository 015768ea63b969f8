package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// board is the teller for a terminal. It redraws a few lines that say where the run stands, and removes them at the run's end.
type board struct {
	out      io.Writer
	progress *progress
	accepted string // accepted is printed once the run takes longer than a moment.
	asking   string // asking is the last run that has waited for approval.
	now      standing
}

// standing is what a board shows. It isn't changed after it has been given to the progress.
type standing struct {
	label, remark, step string
	since               time.Time
	clusters, hosts     []row
	noun                string // noun is "host" or "node".
}

func (b *board) update(ctx context.Context, l *local, r runs.Run, now time.Time) {
	if !quick(r, now) && b.accepted != "" {
		show(b.out, b.accepted)
		b.accepted = ""
	}

	if r.State.Final() {
		return
	}

	current := currentMember(ctx, l, r)
	if current.State == runs.Awaiting && !current.Stalled() && b.asking != current.ID {
		b.asking = current.ID
		showPromotion(ctx, l, current, b.out)
		l.advisor.say(b.out, "An approver decides in Slack. Ctrl-C leaves the request open. To withdraw it, run `cancel "+r.ID+"`.")
	}

	b.now = standing{
		label: runview.Of(current).Label, remark: current.Remark, since: r.Asked, clusters: clusterRows(r), noun: nodeNoun(current),
	}
	if current.State == runs.Running {
		b.now.hosts = hostRows(current)
		b.now.step = longStep(current, now)
	}

	if r.OnGroup() && !r.IsSequence() { // The steps of such a run are its clusters.
		b.now.label, b.now.step = "Asking the clusters", ""
	}

	b.progress.setView(b.now.lines)
}

// currentMember returns the run of the cluster whose turn it is in a sequence. If there is none, it returns r.
func currentMember(ctx context.Context, l *local, r runs.Run) runs.Run {
	for _, m := range r.Members {
		var member runs.Run
		if m.Run != "" && !m.State.Final() && l.decode(ctx, http.MethodGet, "/runs/"+url.PathEscape(m.Run)+"?brief", nil, &member) == nil {
			return member
		}
	}
	return r
}

func nodeNoun(r runs.Run) string {
	if r.Cluster.IsHosts() {
		return "host"
	}
	return "node"
}

func (b *board) step(_, _ string, bytes int64, _ time.Time) {
	if bytes > 0 && b.now.step != "" {
		b.now.step += ", " + prose.Size(bytes) + " written"
		b.progress.setView(b.now.lines)
	}
}

func (b *board) unanswered() {
	if !b.now.since.IsZero() {
		b.now.label, b.now.remark = "Waiting for alsbot to come back", "This is the last known state."
		b.progress.setView(b.now.lines)
	}
}

// lines returns the board for a screen: a headline, and below it the clusters and the hosts.
func (st standing) lines(s screen, now time.Time) []string {
	head := []string{st.label}
	if len(st.hosts) > 0 {
		done := 0
		for _, h := range st.hosts {
			if h.mark == markGood {
				done++
			}
		}
		head = append(head, fmt.Sprintf("%d of %s done", done, prose.Count(len(st.hosts), st.noun)))
	}

	lines := []string{s.spinner(now) + " " + s.plain(strings.Join(append(head, prose.Duration(now.Sub(st.since))), " · "))}
	details := st.remark
	// A step outside the turns, such as a download, has no row.
	if details == "" && !slices.ContainsFunc(st.hosts, func(h row) bool { return h.mark == markBusy }) {
		details = prose.Capitalized(st.step)
	}

	if details != "" {
		details = wrap(rowIndent+s.oneLine(details), s.width()-1, len(rowIndent))
		lines = append(lines, strings.Split(details, "\n")...)
	}

	space := s.redrawableLines() - len(lines)
	if len(st.hosts) > 0 {
		space /= 2
	}

	lines = append(lines, s.rows(condensed(st.clusters, space, "cluster"), now)...)
	hosts := condensed(st.hosts, s.redrawableLines()-len(lines), st.noun)
	if len(st.clusters) == 0 {
		return append(lines, s.rows(hosts, now)...)
	}

	s.columns = s.width() - len(rowIndent)
	for _, host := range s.rows(hosts, now) {
		lines = append(lines, rowIndent+host)
	}

	return lines
}

// spinner returns a sign that changes with each frame.
func (s screen) spinner(now time.Time) string {
	signs := []rune("⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏")
	if s.ascii {
		signs = []rune(`|/-\`)
	}
	return string(signs[now.UnixMilli()/redrawEvery.Milliseconds()%int64(len(signs))])
}
