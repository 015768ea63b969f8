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
	cluster config.Cluster
	name    string // name is what the record of a backup calls the node.
	target  executor.Target
	answers bool
	holder  holder
	dir     string // dir is the real path of the backup directory.
	files   []nodeFile
}

// holder is what a node says of the installation that has it. The name is "" if none has.
type holder struct {
	name, mark string
	idle       time.Duration // idle is the time since its last command there, and negative if the node knows of none.
}

type nodeFile struct {
	name    string
	size    int64
	written time.Time
}

// listTimeout is how long a node may take for a list.
const listTimeout = 2 * time.Minute

// maxAnswer is the most that a node may print.
const maxAnswer = 16 << 20

type answer struct{ text bytes.Buffer }

func (a *answer) Write(p []byte) (int, error) {
	if a.text.Len()+len(p) > maxAnswer {
		return 0, errors.New("the node prints more than " + prose.Size(maxAnswer))
	}
	return a.text.Write(p)
}

// call runs a script on a node, and returns what it has printed.
func (r *recovery) call(ctx context.Context, n *node, limit time.Duration, script nodescript.Script, args ...string) ([]byte, error) {
	const begins = "alsbot-recover-begins\n" // Each script prints this first. A login shell may print before it.
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var out answer
	status, err := r.exec.Exec(ctx, n.target, script.Command(args...), &out)
	_, printed, _ := bytes.Cut(out.text.Bytes(), []byte(begins))
	if err == nil && status != 0 {
		err = fmt.Errorf("%s: the command ended with status %d: %.200s", n.target.Name, status, bytes.TrimSpace(printed))
	}
	return printed, err
}

// askHolder reads who has a node. The arguments OLD MARK NEW of owner.sh may follow.
func (r *recovery) askHolder(ctx context.Context, n *node, handOver ...string) (holder, error) {
	out, err := r.call(ctx, n, listTimeout, ownerScript, append([]string{n.target.RunsDir}, handOver...)...)
	seen := model.KeyValues(out)
	h := holder{name: seen["owner"], mark: seen["mark"], idle: -1}
	if last := prose.ParseBytes(seen["last"]); last > 0 {
		h.idle = time.Duration(max(0, prose.ParseBytes(seen["now"])-last)) * time.Second
	}
	if err == nil && h.mark != "" && !offsite.IsInstallation(h.name) {
		err = fmt.Errorf("%s: the file .owner in %s is damaged. Remove it there", n.target.Name, n.target.RunsDir)
	}
	return h, err
}

// inspectNodes finds the nodes of all clusters, and reads their owners and their backup directories.
func (r *recovery) inspectNodes(ctx context.Context) {
	found := make([][]*node, len(r.Config.Clusters))
	var indexes []int
	for i := range found {
		indexes = append(indexes, i)
	}

	each(ctx, r, "listing the nodes of the clusters", indexes, func(i int) { found[i] = r.nodesOf(ctx, r.Config.Clusters[i]) })
	for _, some := range found {
		r.nodes = append(r.nodes, some...)
	}

	each(ctx, r, "asking the nodes", r.nodes, func(n *node) {
		var err error
		if n.holder, err = r.askHolder(ctx, n); err == nil {
			err = r.list(ctx, n)
		}
		if n.answers = err == nil; !n.answers {
			r.note(silentNode, "%v", err)
		}
	})
}

func (r *recovery) nodesOf(ctx context.Context, c config.Cluster) (all []*node) {
	listed, err := reach.NewProber(r.Config, r.exec).Nodes(ctx, c)
	var names []string
	for _, n := range listed {
		names = append(names, n.Name())
	}

	if len(listed) == 0 {
		r.note(silentNode, "@%s doesn't list its nodes, so only its core is tried: %v", c.Name, err)
		names = []string{model.Core}
	}

	for _, name := range names {
		t, err := reach.Target(c, listed, name)
		if err != nil {
			r.note(silentNode, "%v", err)
			continue
		}
		all = append(all, &node{cluster: c, name: name, target: t})
	}

	return all
}

func (r *recovery) list(ctx context.Context, n *node) error {
	out, err := r.call(ctx, n, listTimeout, listScript, n.cluster.Backup.Directory)
	entries := strings.Split(string(out), "\x00")
	n.dir = entries[0]
	for _, entry := range entries[1:] {
		if fields := strings.SplitN(entry, " ", 3); len(fields) == 3 && offsite.IsPath(n.dir) {
			written := time.Unix(prose.ParseBytes(fields[1]), 0).UTC()
			n.files = append(n.files, nodeFile{fields[2], prose.ParseBytes(fields[0]), written})
		}
	}
	return err
}

// read returns the SHA-256 and the first bytes of a file on a node.
func (r *recovery) read(ctx context.Context, n *node, file string) (sum string, head []byte, err error) {
	out, err := r.call(ctx, n, model.ReadLimit, readScript, file, strconv.Itoa(headSize))
	line, head, _ := bytes.Cut(out, []byte("\n"))
	if err == nil && !model.SHA256Pattern.Match(line) {
		err = fmt.Errorf("%s has printed no SHA-256", n.target.Name)
	}
	return string(line), head, err
}

// held returns the nodes that a lost installation has.
func (r *recovery) held() (all []*node) {
	for _, n := range r.nodes {
		if n.answers && n.holder.name != r.own.id.Name && r.isLost(n.holder.name) {
			all = append(all, n)
		}
	}
	return all
}

// requireQuiet returns an error if a lost installation has started a command since the first look at the nodes.
func (r *recovery) requireQuiet(ctx context.Context) error {
	each(ctx, r, "asking the nodes again", r.held(), func(n *node) {
		if now, err := r.askHolder(ctx, n); err == nil && now.mark != n.holder.mark {
			r.note(stillActive, "%s", n.target.Name)
		}
	})
	if !r.seen[stillActive] {
		return ctx.Err()
	}
	r.flush(r.Say)
	return errors.New("the old alsbot still runs, so nothing was changed. " + stillActive.next)
}

// takeOver gives this installation the nodes of the lost ones.
func (r *recovery) takeOver(ctx context.Context, id installation.Identity) {
	// Clusters that share a machine may share its runs_dir, which one call at a time may change.
	byDirectory := map[[3]string][]*node{}
	for _, n := range r.held() {
		key := [3]string{n.target.Addr, n.target.User, n.target.RunsDir}
		byDirectory[key] = append(byDirectory[key], n)
	}

	var taken atomic.Int64
	each(ctx, r, "taking over the nodes", slices.Collect(maps.Values(byDirectory)), func(same []*node) {
		for _, n := range same {
			switch now, err := r.askHolder(ctx, n, n.holder.name, n.holder.mark, id.Name); {
			case err != nil:
				r.note(silentNode, "%v", err)
			case now.name != id.Name:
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
