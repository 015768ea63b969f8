package recovery

import (
	"bytes"
	"context"
	_ "embed" // The directive go:embed needs this import.
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"alsbot/executor"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reach"
	"alsbot/store/crashpoint"
	"alsbot/store/installation"
)

var ownerScript = nodescript.Load("recover/owner.sh")

var listScript = nodescript.Load("recover/list.sh")

var readScript = nodescript.Load("recover/read.sh")

// node is one node of a cluster.
type node struct {
	cluster     config.Cluster
	name        string // name is what the record of a backup calls the node.
	target      executor.Target
	isReachable bool
	holder      holder
	dir         string // dir is the real path of the backup directory.
	files       []nodeFile
}

// holder is what a node says about the installation that owns it.
type holder struct {
	name string        // name is "" if no installation owns the node.
	mark string        // mark changes with each command that the installation starts on the node.
	idle time.Duration // idle is the time since the last such command. It is negative if the node knows of none.
}

// nodeFile is a file in a node's backup directory.
type nodeFile struct {
	name    string
	size    int64
	written time.Time
}

// listTimeout is how long a node may take to name its owner, or to list its files.
const listTimeout = 2 * time.Minute

// maxOutput is how many bytes a script on a node may print.
const maxOutput = 16 << 20

// limitedBuffer collects the output of a script, and fails when that exceeds maxOutput.
type limitedBuffer struct{ text bytes.Buffer }

func (b *limitedBuffer) Write(p []byte) (int, error) {
	if b.text.Len()+len(p) > maxOutput {
		return 0, errors.New("the node prints more than " + prose.Size(maxOutput))
	}
	return b.text.Write(p)
}

// runScript runs a script on a node, and returns what the script printed. It also returns the output so far if the script failed.
func (r *recovery) runScript(ctx context.Context, n *node, timeout time.Duration, script nodescript.Script,
	args ...string) ([]byte, error) {
	const startMarker = "alsbot-recover-begins\n" // Each script prints this first. A login shell may print before it.
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	var out limitedBuffer
	status, err := r.exec.Exec(ctx, n.target, script.Command(args...), &out)
	_, output, _ := bytes.Cut(out.text.Bytes(), []byte(startMarker))
	if err != nil {
		return output, err
	}
	if status != 0 {
		return output, fmt.Errorf("%s: the command ended with status %d: %.200s", n.target.Name, status, bytes.TrimSpace(output))
	}
	return output, nil
}

// swapHolder makes an installation the owner of a node, unless the node's owner changed or started a command since the inspection.
// It returns the owner afterwards.
func (r *recovery) swapHolder(ctx context.Context, n *node, newOwner string) (holder, error) {
	return r.askHolder(ctx, n, n.holder.name, n.holder.mark, newOwner)
}

// askHolder reads which alsbot installation owns a node. After an error, it still returns what the node printed. If handOver contains the
// arguments OLD MARK NEW of owner.sh, the node first passes from the installation OLD to NEW, provided that its mark is still MARK.
// The mark changes with each command that the owner starts there, so an owner that is still active keeps its node.
func (r *recovery) askHolder(ctx context.Context, n *node, handOver ...string) (holder, error) {
	args := append([]string{n.target.RunsDir}, handOver...)
	out, err := r.runScript(ctx, n, listTimeout, ownerScript, args...)
	h := parseHolder(out)
	if err != nil {
		return h, err
	}

	if h.mark != "" && !offsite.IsInstallation(h.name) {
		return h, fmt.Errorf("%s: the file .owner in %s is damaged. Remove it there", n.target.Name, n.target.RunsDir)
	}
	return h, nil
}

// parseHolder parses the output of owner.sh: which alsbot installation owns the node, a mark that changes with each of its commands, and
// when it started the last one. idle is negative if the node knows of no such command.
func parseHolder(out []byte) holder {
	values := model.KeyValues(out)
	h := holder{name: values["owner"], mark: values["mark"], idle: -1}

	// Both times are Unix seconds. ParseBytes returns 0 for a text that is no number.
	lastCommand, now := prose.ParseBytes(values["last"]), prose.ParseBytes(values["now"])
	if lastCommand > 0 {
		h.idle = time.Duration(max(0, now-lastCommand)) * time.Second
	}
	return h
}

// inspectNodes finds the nodes of all clusters. From each it reads which alsbot installation owns it, and which backup files it has.
func (r *recovery) inspectNodes(ctx context.Context) {
	nodesByCluster := make([][]*node, len(r.Config.Clusters))
	var indexes []int
	for i := range nodesByCluster {
		indexes = append(indexes, i)
	}

	forEachParallel(ctx, r, "listing the nodes of the clusters", indexes, func(i int) {
		nodesByCluster[i] = r.nodesOf(ctx, r.Config.Clusters[i])
	})
	for _, nodes := range nodesByCluster {
		r.nodes = append(r.nodes, nodes...)
	}

	forEachParallel(ctx, r, "asking the nodes", r.nodes, func(n *node) {
		if err := r.inspectNode(ctx, n); err != nil {
			r.note(unreadableNode, "%v", err)
			return
		}
		n.isReachable = true
	})
}

// inspectNode reads the owner and the backup files of a node into n.
func (r *recovery) inspectNode(ctx context.Context, n *node) (err error) {
	n.holder, err = r.askHolder(ctx, n)
	if err != nil {
		return err
	}
	return r.listFiles(ctx, n)
}

// nodesOf returns the nodes of a cluster. If an ALS cluster doesn't list its nodes, nodesOf reports that, and returns only the core,
// its main node.
func (r *recovery) nodesOf(ctx context.Context, c config.Cluster) (nodes []*node) {
	listed, err := reach.NewProber(r.Config, r.exec).Nodes(ctx, c)
	var names []string
	for _, n := range listed {
		names = append(names, n.Name())
	}

	if len(listed) == 0 {
		r.note(unreadableNode, "@%s doesn't list its nodes, so only its core is tried: %v", c.Name, err)
		names = []string{model.Core}
	}

	for _, name := range names {
		target, err := reach.Target(c, listed, name)
		if err != nil {
			r.note(unreadableNode, "%v", err)
			continue
		}
		nodes = append(nodes, &node{cluster: c, name: name, target: target})
	}

	return nodes
}

// listFiles reads the real path of a node's backup directory and its files into n. After an error, it keeps the files that the node
// listed until then.
func (r *recovery) listFiles(ctx context.Context, n *node) error {
	out, err := r.runScript(ctx, n, listTimeout, listScript, n.cluster.Backup.Directory)
	n.dir, n.files = parseListing(out)
	return err
}

// parseListing parses the output of list.sh: the directory, and then "SIZE TIME NAME" for each file. A NUL ends each entry.
// It returns no files if the directory isn't a valid path.
func parseListing(out []byte) (dir string, files []nodeFile) {
	entries := strings.Split(string(out), "\x00")
	dir = entries[0]
	if !offsite.IsPath(dir) {
		return dir, nil
	}

	for _, entry := range entries[1:] {
		fields := strings.SplitN(entry, " ", 3)
		if len(fields) != 3 {
			continue
		}
		written := time.Unix(prose.ParseBytes(fields[1]), 0).UTC()
		files = append(files, nodeFile{name: fields[2], size: prose.ParseBytes(fields[0]), written: written})
	}
	return dir, files
}

// readFile returns the SHA-256 and the first bytes of a file on a node.
func (r *recovery) readFile(ctx context.Context, n *node, file string) (sum string, head []byte, err error) {
	out, err := r.runScript(ctx, n, model.ReadLimit, readScript, file, strconv.Itoa(headSize))
	if err != nil {
		return "", nil, err
	}

	firstLine, head, _ := bytes.Cut(out, []byte("\n"))
	if !model.SHA256Pattern.Match(firstLine) {
		return "", nil, fmt.Errorf("%s has printed no SHA-256", n.target.Name)
	}
	return string(firstLine), head, nil
}

// nodesOfLost returns the reachable nodes that still belong to a lost alsbot installation, which this recovery replaces.
func (r *recovery) nodesOfLost() (nodes []*node) {
	for _, n := range r.nodes {
		hasLostOwner := n.holder.name != r.own.id.Name && r.isLost(n.holder.name)
		if n.isReachable && hasLostOwner {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// requireOldBotIdle returns an error if the alsbot that is believed to be lost still runs. It asks that alsbot's nodes again, and compares
// each node's mark, which changes with every command that alsbot starts there.
func (r *recovery) requireOldBotIdle(ctx context.Context) error {
	forEachParallel(ctx, r, "asking the nodes again", r.nodesOfLost(), func(n *node) {
		if current, err := r.askHolder(ctx, n); err == nil && current.mark != n.holder.mark {
			r.note(stillActive, "%s", n.target.Name)
		}
	})
	if !r.seen[stillActive] {
		return ctx.Err()
	}

	r.flush(r.Say)
	return errors.New("the old alsbot still runs, so nothing was changed. " + stillActive.nextStep)
}

// takeOver makes the recovered alsbot, id, the owner of the nodes that belong to the lost one. The old alsbot is then locked out there.
// A node on which the old alsbot has started a command since the inspection stays with it, and is reported.
func (r *recovery) takeOver(ctx context.Context, id installation.Identity) {
	// Clusters that share a machine may share its runs_dir, which only one call at a time may change.
	type directory struct{ addr, user, runsDir string }
	byDirectory := map[directory][]*node{}
	for _, n := range r.nodesOfLost() {
		key := directory{n.target.Addr, n.target.User, n.target.RunsDir}
		byDirectory[key] = append(byDirectory[key], n)
	}

	var taken atomic.Int64
	forEachParallel(ctx, r, "taking over the nodes", slices.Collect(maps.Values(byDirectory)), func(sharing []*node) {
		for _, n := range sharing {
			current, err := r.swapHolder(ctx, n, id.Name)
			switch {
			case err != nil:
				r.note(unreadableNode, "%v", err)
			case current.name != id.Name: // The node refused, because its owner changed or started a command.
				r.note(stillActive, "%s", n.target.Name)
			default:
				taken.Add(1)
			}
			crashpoint.Point(betweenSteps)
		}
	})

	if taken.Load() > 0 {
		r.Say("Took over " + prose.Count(int(taken.Load()), "node") + ". The old alsbot is locked out there.")
	}
}
