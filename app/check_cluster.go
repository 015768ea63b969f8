package app

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"time"

	"alsbot/app/directread"
	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/planning/probe"
)

// maxSkew is the largest allowed error of a node's clock. Beyond it, the
// node's cron lines and certificates disagree with the times that people see.
const maxSkew = 30 * time.Second

func (c *checker) cluster(ctx context.Context, cfg *config.Config, r directread.Reader, count *nodeCount) {
	if r.Cluster.IsHosts() {
		c.hosts(ctx, cfg, r, count)
		return
	}

	seen, err := r.Survey(ctx)
	for _, w := range seen.Warnings {
		c.say("warn", "@"+r.Cluster.Name, "%v", w)
	}
	defer c.forecast(cfg, r.Cluster, seen.Cluster)
	if err != nil {
		c.lacks(noCore, "@"+r.Cluster.Name, err.Error(), model.Core)
		return
	}

	cluster := seen.Cluster
	c.say("ok", "@"+r.Cluster.Name, "kato %s, generation %s, %d nodes", cluster.Version, cluster.Generation, len(cluster.Nodes))
	cluster.OS = model.OS{Exclude: r.Cluster.OS.Exclude, NeverReboot: r.Cluster.OS.NeverReboot}
	probes := append(probe.AnswerProbes(cluster), osupdates.ExclusionProbes(cluster)...)
	for _, need := range ops.Preconditions(cluster) {
		probes = append(probes, need.Probes(cluster)...)
	}

	var results model.Results
	var logins findings
	for _, n := range readNodes(ctx, r, cluster, probes, count) {
		results = append(results, n.results...)
		logins = append(logins, n.login...)
		c.faults = append(c.faults, n.faults...)
	}

	c.answers(cluster, results)
	c.printAll(logins)
	c.preconditions(cluster, results)
	c.exclusions(cluster, results)
	c.backupDirectory(ctx, r, cluster)
	c.freeSpace(ctx, r, cluster)
}

// exclusions warns of the patterns of os.exclude that protect no package.
func (c *checker) exclusions(cluster model.Cluster, rs model.Results) {
	c.warnOf(cluster, osupdates.ExclusionFindings(cluster, rs))
}

func (c *checker) warnOf(cluster model.Cluster, found []model.Finding) {
	for _, f := range found {
		c.say("warn", "@"+cluster.Name, "%s", findingText(f))
	}
}

// backupDirectory looks for the directory in which exports go, on the node that makes them.
func (c *checker) backupDirectory(ctx context.Context, r directread.Reader, cluster model.Cluster) {
	cl := r.Cluster
	if cl.Backup.Directory == "" {
		return
	}

	// The node with the role filesystem makes the exports. Without such a node, the core does.
	on := model.Core
	if n, ok := cluster.NodeWith("filesystem"); ok {
		on = n.IP
	}

	probe := model.Step{Node: on, Argv: []string{"sh", "-c", `cd -- "$1" 2>/dev/null && test -w .`, "alsbot-look", cl.Backup.Directory}}
	_, status, err := r.Read(ctx, cluster.Nodes, probe)
	switch {
	case err != nil: // The check of the node has already reported the error.
	case status == 0:
		c.say("ok", "@"+cl.Name, "backup.directory: %s on %s can be written to", cl.Backup.Directory, on)
	default:
		text := fmt.Sprintf("backup.directory: %s on %s isn't a directory that %s can write to. Mount or create it, because exports go there",
			cl.Backup.Directory, on, cl.User)
		c.lacks(noDirectory, "@"+cl.Name, text, archives.ExportNode(model.Request{}, cluster))
	}
}

// node checks the login and the clock of one node, and how fast it answers once alsbot is connected. name is the
// address of an ALS node, or the name of a plain host.
func (c *checker) node(ctx context.Context, r directread.Reader, nodes []kato.Node, name string) {
	what := "@" + r.Cluster.Name + " " + name
	probe := model.Step{Node: name, Argv: []string{"sh", "-c", "id -un; date +%s"}}
	if _, _, err := r.Read(ctx, nodes, probe); err != nil {
		_, mapped := r.Cluster.Addresses[name]
		if !mapped && !r.Cluster.IsHosts() && errors.Is(err, syscall.ECONNREFUSED) {
			err = fmt.Errorf("%w. If its SSH has another address or port, set clusters[].addresses", err)
		}
		c.lacks(noContact, what, err.Error(), name)
		return
	}

	asked := time.Now()
	out, status, err := r.Read(ctx, nodes, probe)
	took := time.Since(asked)
	if err != nil {
		c.bad(what, err)
		return
	}

	lines := strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' || r == '\r' }) // A login name may have a space.
	if status != 0 || len(lines) < 2 {
		c.bad(what, fmt.Errorf("the login works, but its shell doesn't: exit %d, %q", status, out))
		return
	}

	lines = lines[len(lines)-2:]
	at, err := strconv.ParseInt(lines[1], 10, 64)
	if err != nil {
		c.bad(what, fmt.Errorf("its clock can't be read: `date +%%s` printed %q", lines[1]))
		return
	}

	skew := time.Unix(at, 0).Sub(asked).Truncate(time.Second)
	c.say("ok", what, "logs in, commands run as %s, answers in %s, clock off by %s", lines[0], took.Round(time.Millisecond), skew)
	if skew.Abs() > maxSkew {
		c.say("warn", what, "its clock and that of this host differ by %s: find out which is wrong, and set up NTP there", skew.Abs())
	}
}

// preconditions judges the checks that several operations share. An unmet one is
// a warning: the operations that need it refuse.
func (c *checker) preconditions(cluster model.Cluster, rs model.Results) {
	for _, need := range ops.Preconditions(cluster) {
		what := "@" + cluster.Name + " " + need.Node
		switch f, amiss := need.Finding(cluster, rs); {
		case amiss && f.Key == precheck.SudoAsksNothing.Key:
			node := need.Node
			if node == model.Core {
				node = cluster.CoreIP()
			}
			c.lacks(noSudo, what, findingText(f), node)
		case amiss:
			c.say("warn", what, "%s", findingText(f))
		default:
			c.say("ok", what, "%s", precheck.Clause(need.Check))
		}
	}
}
