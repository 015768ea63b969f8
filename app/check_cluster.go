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

// checkCluster connects to the nodes of a cluster, and checks that they offer what alsbot's commands need. A cluster of plain Debian or
// Ubuntu hosts goes to checkHosts. The rest is for ALS, whose main node, the core, is first asked for the list of nodes.
func (c *checker) checkCluster(ctx context.Context, cfg *config.Config, reader directread.Reader, progress *nodeCount) {
	if reader.Cluster.IsHosts() {
		c.checkHosts(ctx, cfg, reader, progress)
		return
	}

	survey, err := reader.Survey(ctx)
	for _, w := range survey.Warnings {
		c.report("warn", "@"+reader.Cluster.Name, "%v", w)
	}

	// A fault, such as a missing sudo, may make schedules fail. Faults are reported last, because that can depend on all nodes.
	defer c.reportFaults(cfg, reader.Cluster, survey.Cluster)
	if err != nil {
		c.addFault(noCore, "@"+reader.Cluster.Name, err.Error(), model.Core)
		return
	}

	cluster := survey.Cluster
	c.report("ok", "@"+reader.Cluster.Name, "kato %s, generation %s, %d nodes", cluster.Version, cluster.Generation, len(cluster.Nodes))

	cluster.OS = model.OS{Exclude: reader.Cluster.OS.Exclude, NeverReboot: reader.Cluster.OS.NeverReboot}
	// Probes are read-only commands. They are collected first, and the checks below interpret their results.
	probes := append(probe.AnswerProbes(cluster), osupdates.ExclusionProbes(cluster)...)
	for _, need := range ops.Preconditions(cluster) {
		probes = append(probes, need.Probes(cluster)...)
	}

	var results model.Results
	var logins findings
	for _, reading := range checkAndProbeNodes(ctx, reader, cluster, probes, progress) {
		results = append(results, reading.results...)
		logins = append(logins, reading.login...)
		c.faults = append(c.faults, reading.faults...)
	}

	c.checkKatoAnswers(cluster, results)
	c.printAll(logins)
	c.checkPreconditions(cluster, results)
	c.checkExclusions(cluster, results)
	c.checkBackupDirectory(ctx, reader, cluster)
	c.checkFreeSpace(ctx, reader, cluster)
}

// checkExclusions warns about the patterns of os.exclude that protect no package.
func (c *checker) checkExclusions(cluster model.Cluster, rs model.Results) {
	c.warnAbout(cluster, osupdates.ExclusionFindings(cluster, rs))
}

// warnAbout reports each finding as a warning about the cluster.
func (c *checker) warnAbout(cluster model.Cluster, warnings []model.Finding) {
	for _, f := range warnings {
		c.report("warn", "@"+cluster.Name, "%s", findingText(f))
	}
}

// checkBackupDirectory checks that backup.directory is writable on the node of an ALS cluster that makes its backups, the exports.
func (c *checker) checkBackupDirectory(ctx context.Context, reader directread.Reader, cluster model.Cluster) {
	cl := reader.Cluster
	if cl.Backup.Directory == "" {
		return
	}

	// The node with the role filesystem makes the exports. Without such a node, the core does.
	exportNode := model.Core
	if n, ok := cluster.NodeWith("filesystem"); ok {
		exportNode = n.IP
	}

	step := model.Step{Node: exportNode, Argv: []string{"sh", "-c", `cd -- "$1" 2>/dev/null && test -w .`, "alsbot-look",
		cl.Backup.Directory}}
	_, status, err := reader.Read(ctx, cluster.Nodes, step)
	switch {
	case err != nil: // The check of the node already reported the error.
	case status == 0:
		c.report("ok", "@"+cl.Name, "backup.directory: %s on %s can be written to", cl.Backup.Directory, exportNode)
	default:
		text := fmt.Sprintf("backup.directory: %s on %s isn't a directory that %s can write to. Mount or create it, because exports go there",
			cl.Backup.Directory, exportNode, cl.User)
		c.addFault(noDirectory, "@"+cl.Name, text, archives.ExportNode(model.Request{}, cluster))
	}
}

// checkNode checks the login and the clock of one node, and how fast the node answers once alsbot is connected. name is the
// address of an ALS node, or the name of a plain host.
func (c *checker) checkNode(ctx context.Context, reader directread.Reader, nodes []kato.Node, name string) {
	what := "@" + reader.Cluster.Name + " " + name
	step := model.Step{Node: name, Argv: []string{"sh", "-c", "id -un; date +%s"}}

	// The command runs twice. The first call opens the connection, so that the second call measures only the answer.
	if _, _, err := reader.Read(ctx, nodes, step); err != nil {
		// Unless the config maps a node to another address, alsbot uses the address that the ALS cluster itself reports.
		_, isMapped := reader.Cluster.Addresses[name]
		usesKatoAddress := !isMapped && !reader.Cluster.IsHosts()
		if usesKatoAddress && errors.Is(err, syscall.ECONNREFUSED) {
			err = fmt.Errorf("%w. If its SSH has another address or port, set clusters[].addresses", err)
		}
		c.addFault(noContact, what, err.Error(), name)
		return
	}

	sentAt := time.Now()
	out, status, err := reader.Read(ctx, nodes, step)
	took := time.Since(sentAt)
	if err != nil {
		c.fail(what, err)
		return
	}

	lines := strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' || r == '\r' }) // A login name may have a space.
	if status != 0 || len(lines) < 2 {
		c.fail(what, fmt.Errorf("the login works, but its shell doesn't: exit %d, %q", status, out))
		return
	}

	// The shell may print other lines first, so only the last two count.
	loginName, clock := lines[len(lines)-2], lines[len(lines)-1]
	nodeSeconds, err := strconv.ParseInt(clock, 10, 64)
	if err != nil {
		c.fail(what, fmt.Errorf("its clock can't be read: `date +%%s` printed %q", clock))
		return
	}

	skew := time.Unix(nodeSeconds, 0).Sub(sentAt).Truncate(time.Second)
	c.report("ok", what, "logs in, commands run as %s, answers in %s, clock off by %s", loginName, took.Round(time.Millisecond), skew)
	if skew.Abs() > maxSkew {
		c.report("warn", what, "its clock and that of this host differ by %s: find out which is wrong, and set up NTP there", skew.Abs())
	}
}

// checkPreconditions reports on the conditions that several operations on ALS need, such as free disk space or sudo without a password.
// rs contains the output of the commands that test them. An unmet condition is only a warning, because the operations that need it
// refuse to run.
func (c *checker) checkPreconditions(cluster model.Cluster, rs model.Results) {
	for _, need := range ops.Preconditions(cluster) {
		what := "@" + cluster.Name + " " + need.Node
		finding, isUnmet := need.Finding(cluster, rs)
		switch {
		case isUnmet && finding.Key == precheck.SudoAsksNothing.Key:
			node := need.Node
			if node == model.Core {
				node = cluster.CoreIP()
			}
			// This warning is printed later, together with the schedules that will fail without sudo.
			c.addFault(noSudo, what, findingText(finding), node)
		case isUnmet:
			c.report("warn", what, "%s", findingText(finding))
		default:
			c.report("ok", what, "%s", precheck.Clause(need.Check))
		}
	}
}
