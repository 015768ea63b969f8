package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// board is the progressView for a terminal. It redraws a few lines with the run's state, and removes them at the run's end.
type board struct {
	out      io.Writer
	progress *progress
	accepted string // accepted is printed once the run takes longer than a moment.
	asking   string // asking is the ID of the last run that waited for approval.
	state    boardState
}

// boardState is what a board shows. The progress gets a copy of it, so the board can change its own without a lock.
type boardState struct {
	label, remark, step string
	since               time.Time
	clusters, hosts     []row
	noun                string // noun is "host" or "node".
}

// update sets the lines that a terminal redraws in place to the run's current state, with a row for each cluster and host.
// If the run has begun to wait for approval, it also says how to withdraw it.
func (b *board) update(ctx context.Context, client *botClient, r runs.Run, now time.Time) {
	if !isQuick(r, now) && b.accepted != "" {
		show(b.out, b.accepted)
		b.accepted = ""
	}

	if r.State.Final() {
		return
	}

	current := currentMember(ctx, client, r)
	// A stalled run waits for an answer from Slack or from a node, and not for a person.
	awaitsApprover := current.State == runs.Awaiting && !current.Stalled()
	if awaitsApprover && b.asking != current.ID {
		b.asking = current.ID
		showPromotion(ctx, client, current, b.out)
		client.advisor.showText(b.out, "An approver decides in Slack. Ctrl-C leaves the request open. To withdraw it, run `cancel "+r.ID+"`.")
	}

	b.state = boardState{
		label:    runview.Of(current).Label,
		remark:   current.Remark,
		since:    r.Asked,
		clusters: clusterRows(r),
		noun:     nodeNoun(current),
	}
	if current.State == runs.Running {
		b.state.hosts = hostRows(current)
		b.state.step = longStep(current, now)
	}

	if r.OnGroup() && !r.IsSequence() { // This run only queries a group of clusters. Its steps are its clusters, which have their own rows.
		b.state.label, b.state.step = "Asking the clusters", ""
	}

	b.progress.setView(b.state.lines)
}

// currentMember returns the run of the cluster that is being worked on, if r is a change on a group of clusters. Each of those clusters
// has a run of its own. If there is no such run, or it can't be read, currentMember returns r.
func currentMember(ctx context.Context, client *botClient, r runs.Run) runs.Run {
	for _, m := range r.Members {
		// A cluster without a run hasn't begun yet.
		if m.Run == "" || m.State.Final() {
			continue
		}
		if member, err := client.readRun(ctx, m.Run); err == nil {
			return member
		}
	}
	return r
}

// nodeNoun returns what people call the machines of a run's cluster.
func nodeNoun(r runs.Run) string {
	if r.Cluster.IsHosts() {
		return "host"
	}
	return "node"
}

// step adds the size of the archive to the step that the board shows.
func (b *board) step(_, _ string, bytes int64, _ time.Time) {
	if bytes > 0 && b.state.step != "" {
		b.state.step += ", " + prose.Size(bytes) + " written"
		b.progress.setView(b.state.lines)
	}
}

// unanswered marks the board as the last known state, if it already shows a run.
func (b *board) unanswered() {
	if !b.state.since.IsZero() {
		b.state.label, b.state.remark = "Waiting for alsbot to come back", "This is the last known state."
		b.progress.setView(b.state.lines)
	}
}

// lines returns the progress of a run as lines that fit the terminal s: a headline, and below it the clusters and the hosts.
// If they don't all fit, similar rows are merged.
func (st boardState) lines(s screen, now time.Time) []string {
	lines := []string{s.spinner(now) + " " + s.plain(st.headline(now))}
	if details := st.details(); details != "" {
		details = wrap(rowIndent+s.oneLine(details), s.width()-1, len(rowIndent))
		lines = append(lines, strings.Split(details, "\n")...)
	}

	// If there are hosts, the clusters get at most half of the remaining lines.
	clusterLines := s.redrawableLines() - len(lines)
	if len(st.hosts) > 0 {
		clusterLines /= 2
	}
	lines = append(lines, s.rows(condensed(st.clusters, clusterLines, "cluster"), now)...)

	hosts := condensed(st.hosts, s.redrawableLines()-len(lines), st.noun)
	if len(st.clusters) == 0 {
		return append(lines, s.rows(hosts, now)...)
	}

	// Below clusters, the hosts are indented.
	s.columns = s.width() - len(rowIndent)
	for _, host := range s.rows(hosts, now) {
		lines = append(lines, rowIndent+host)
	}
	return lines
}

// headline returns the run's state, how many of its hosts are done, and how long ago it was requested.
func (st boardState) headline(now time.Time) string {
	parts := []string{st.label}
	if len(st.hosts) > 0 {
		done := 0
		for _, host := range st.hosts {
			if host.mark == markGood {
				done++
			}
		}
		parts = append(parts, fmt.Sprintf("%d of %s done", done, prose.Count(len(st.hosts), st.noun)))
	}

	parts = append(parts, prose.Duration(now.Sub(st.since)))
	return strings.Join(parts, " · ")
}

// details returns the text below the headline of a run's progress. That is the run's remark, for example that a node is unreachable.
// Without one, it is a step that no host's row shows, such as a download.
func (st boardState) details() string {
	if st.remark != "" {
		return st.remark
	}

	hasBusyHost := slices.ContainsFunc(st.hosts, func(host row) bool { return host.mark == markBusy })
	if hasBusyHost {
		return ""
	}
	return prose.Capitalized(st.step)
}

// spinner returns a sign that changes with each frame.
func (s screen) spinner(now time.Time) string {
	signs := []rune("⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏")
	if s.ascii {
		signs = []rune(`|/-\`)
	}

	tick := now.UnixMilli() / redrawEvery.Milliseconds()
	return string(signs[tick%int64(len(signs))])
}
