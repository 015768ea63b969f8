package housekeeping

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/reach"
	"alsbot/store"
)

// Reconciled is the result of comparing the nodes with the store.
type Reconciled struct {
	Nodes  []string      `json:"nodes"`  // Nodes names the nodes that answered, each with its cluster.
	Known  int           `json:"known"`  // Known counts the commands on which a node and the store agree.
	Found  []NodeCommand `json:"found"`  // Found has the other commands, ordered by node and ID.
	Silent []string      `json:"silent"` // Silent has the error for each node that could not be asked.
	// Unnamed has a sentence for each cluster that didn't list its nodes: the reason, and which nodes were asked instead. Such a
	// cluster may have more nodes.
	Unnamed []string `json:"unnamed"`
}

// NodeCommand is a durable command on a node that the store doesn't know, or knows in another state.
type NodeCommand struct {
	Node    string         `json:"node"`
	ID      string         `json:"id"` // ID is the run's ID, a dash and the step's number.
	Run     string         `json:"run"`
	Command string         `json:"command"` // Command is what the node still has of the command line. It is safe to print.
	State   executor.State `json:"state"`
	Status  int            `json:"status"` // Status is the exit status, if State is finished.
	Size    int64          `json:"size"`   // Size is the length of the output in bytes.
	// At is when the command ended, or when it began if it hasn't ended. It is zero if the node doesn't know.
	At time.Time `json:"at,omitzero"`
	// Store is "unknown", or the state of the run according to the store.
	Store string `json:"store"`
}

// reconciler compares the commands on the nodes with the records.
type reconciler struct {
	cfg    *config.Config
	st     store.Store
	exec   executor.Runner
	prober *reach.Prober
}

// Reconcile asks every node of every cluster which durable commands it holds,
// and compares them with the store. After the store was put back to an earlier
// snapshot, the difference is what the store has forgotten. Reconcile runs
// nothing and changes nothing.
func (rc reconciler) Reconcile(ctx context.Context) (Reconciled, error) {
	var found Reconciled
	all, err := rc.everyNode(ctx, &found)
	if err != nil {
		return found, err
	}

	var mu sync.Mutex
	g, gctx := errgroup.WithContext(ctx)
	g.SetLimit(probesAtOnce)
	for _, t := range all {
		g.Go(func() error {
			held, err := rc.exec.List(gctx, t)
			if gctx.Err() != nil {
				return gctx.Err()
			}

			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				found.Silent = append(found.Silent, err.Error())
				return nil
			}

			found.Nodes = append(found.Nodes, t.Name)
			return rc.compare(gctx, t.Name, held, &found)
		})
	}

	err = g.Wait()
	slices.Sort(found.Nodes)
	slices.Sort(found.Silent)
	slices.Sort(found.Unnamed)
	slices.SortFunc(found.Found, func(a, b NodeCommand) int {
		return strings.Compare(a.Node+" "+a.ID, b.Node+" "+b.ID)
	})
	return found, err
}

// everyNode returns the target of every node once. If a cluster doesn't list its nodes, it uses those that the last run saw.
func (rc reconciler) everyNode(ctx context.Context, found *Reconciled) ([]executor.Target, error) {
	all := map[executor.Target]executor.Target{} // Several clusters may share nodes.
	for _, c := range rc.cfg.Clusters {
		nodes, err := rc.prober.Nodes(ctx, c)
		if err != nil {
			var instead string
			if nodes, instead, err = rc.nodesSeen(ctx, c.Name, err); err != nil {
				return nil, err
			}
			found.Unnamed = append(found.Unnamed, instead)
		}

		var names []string
		if !c.IsHosts() {
			names = []string{model.Core}
		}

		for _, n := range nodes {
			names = append(names, n.Name())
		}

		for _, name := range names {
			t, err := reach.Target(c, nodes, name)
			if err != nil {
				found.Silent = append(found.Silent, err.Error())
				continue
			}
			same := t.InCluster("")
			same.Name = ""
			if _, ok := all[same]; !ok {
				all[same] = t
			}
		}
	}

	return slices.Collect(maps.Values(all)), nil
}

// nodesSeen returns the nodes from the last run of a cluster that saw any. says explains this fallback to people.
func (rc reconciler) nodesSeen(ctx context.Context, cluster string, why error) (nodes []kato.Node, says string, err error) {
	says = fmt.Sprintf("@%s didn't list its nodes (%v)", cluster, why)
	var last runs.Run
	err = rc.st.View(ctx, func(tx store.Tx) error {
		return runs.Latest(tx, cluster, func(r runs.Run) bool {
			last = r
			return len(r.Cluster.Nodes) == 0
		})
	})

	nodes = last.Cluster.Nodes
	if len(nodes) == 0 {
		return nil, says + ". No recorded run has seen any, so alsbot tried only its core", err
	}
	return nodes, fmt.Sprintf("%s. alsbot tried the nodes that run %s saw at %s, but no newer ones",
		says, last.ID, last.Asked.UTC().Format("2006-01-02 15:04 MST")), err
}

// compare looks up each command that a node holds. It reads the store after the
// node has answered, so a command that began in between is not unknown.
func (rc reconciler) compare(ctx context.Context, node string, held []executor.Held, found *Reconciled) error {
	return rc.st.View(ctx, func(tx store.Tx) error {
		for _, h := range held {
			run, _, _ := strings.Cut(h.ID, "-")
			r, ok, err := runs.Get(tx, run)
			if err != nil {
				return err
			}

			says := "unknown"
			if ok {
				says = storedState(r, h)
			}

			if says == "" {
				found.Known++
				continue
			}

			found.Found = append(found.Found, NodeCommand{
				Node: node, ID: h.ID, Run: run, Command: h.Command, State: h.State, Status: h.Status, Size: h.Size, At: h.At, Store: says,
			})
		}

		return nil
	})
}

// storedState returns the run's state in the store if it disagrees with the node, and otherwise "".
func storedState(r runs.Run, h executor.Held) string {
	i := slices.IndexFunc(r.Steps, func(s runs.StepRecord) bool { return s.ID == h.ID })
	switch {
	case h.State == executor.Revoked || h.State == executor.Prepared || h.State == executor.NotBegun:
		return "" // The command never ran.
	case i < 0:
		return string(r.State) + ", not begun"
	case r.State == runs.Running:
		return ""
	case h.State != executor.Finished:
		// A lost run agrees with a node on which the command is no longer alive and has no exit status.
		if r.State == runs.Lost && h.State != executor.Running && h.State != executor.Orphan {
			return ""
		}
		return string(r.State)
	case r.Steps[i].Exit == nil:
		return string(r.State) + ", without an exit status"
	case *r.Steps[i].Exit != h.Status:
		return fmt.Sprintf("%s, exit %d", r.State, *r.Steps[i].Exit)
	}

	return ""
}
