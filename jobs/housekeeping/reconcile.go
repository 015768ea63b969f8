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
	Found  []NodeCommand `json:"found"`  // Found contains the other commands, ordered by node and ID.
	Silent []string      `json:"silent"` // Silent contains the error for each node that could not be asked.
	// Unnamed contains a sentence for each cluster that didn't list its nodes: the reason, and which nodes were asked instead. Such a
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

// Reconcile asks every node of every cluster which of alsbot's commands it still has a record of, and compares them with the store.
// After the store was put back to an earlier snapshot, the difference is what the store has forgotten.
// Reconcile runs nothing and changes nothing.
func (rc reconciler) Reconcile(ctx context.Context) (Reconciled, error) {
	var result Reconciled
	targets, err := rc.everyNode(ctx, &result)
	if err != nil {
		return result, err
	}

	var mu sync.Mutex
	g, gctx := errgroup.WithContext(ctx)
	g.SetLimit(probesAtOnce)
	for _, target := range targets {
		g.Go(func() error {
			held, err := rc.exec.List(gctx, target)
			if gctx.Err() != nil {
				return gctx.Err()
			}

			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				result.Silent = append(result.Silent, err.Error())
				return nil
			}

			result.Nodes = append(result.Nodes, target.Name)
			return rc.compare(gctx, target.Name, held, &result)
		})
	}

	err = g.Wait()
	slices.Sort(result.Nodes)
	slices.Sort(result.Silent)
	slices.Sort(result.Unnamed)
	slices.SortFunc(result.Found, func(a, b NodeCommand) int {
		return strings.Compare(a.Node+" "+a.ID, b.Node+" "+b.ID)
	})
	return result, err
}

// everyNode returns the SSH target of every node of every cluster, once for each machine. If a cluster doesn't list its nodes, it uses the
// nodes that the last run saw. It notes such clusters in result.Unnamed, and the nodes that have no valid target in result.Silent.
func (rc reconciler) everyNode(ctx context.Context, result *Reconciled) ([]executor.Target, error) {
	targets := map[executor.Target]executor.Target{} // Several clusters may share nodes.
	for _, c := range rc.cfg.Clusters {
		nodes, listErr := rc.prober.Nodes(ctx, c)
		if listErr != nil {
			lastSeen, explanation, err := rc.lastSeenNodes(ctx, c.Name, listErr)
			if err != nil {
				return nil, err
			}
			nodes = lastSeen
			result.Unnamed = append(result.Unnamed, explanation)
		}

		var names []string
		if !c.IsHosts() {
			names = []string{model.Core}
		}
		for _, n := range nodes {
			names = append(names, n.Name())
		}

		for _, name := range names {
			target, err := reach.Target(c, nodes, name)
			if err != nil {
				result.Silent = append(result.Silent, err.Error())
				continue
			}

			// Without the names of its cluster and its node, a target is the same for all names of one machine.
			key := target.InCluster("")
			key.Name = ""
			if _, ok := targets[key]; !ok {
				targets[key] = target
			}
		}
	}

	return slices.Collect(maps.Values(targets)), nil
}

// lastSeenNodes returns the nodes from the last run of a cluster that saw any. It is the fallback if the cluster doesn't list its nodes,
// which failed with listErr. explanation describes this fallback to people.
func (rc reconciler) lastSeenNodes(ctx context.Context, cluster string, listErr error) (nodes []kato.Node, explanation string, err error) {
	var last runs.Run
	err = rc.st.View(ctx, func(tx store.Tx) error {
		return runs.Latest(tx, cluster, func(r runs.Run) (goOn bool) {
			last = r
			return len(r.Cluster.Nodes) == 0
		})
	})
	if err != nil {
		return nil, "", err
	}

	reason := fmt.Sprintf("@%s didn't list its nodes (%v)", cluster, listErr)
	if len(last.Cluster.Nodes) == 0 {
		return nil, reason + ". No recorded run has seen any, so alsbot tried only its core", nil
	}
	return last.Cluster.Nodes, fmt.Sprintf("%s. alsbot tried the nodes that run %s saw at %s, but no newer ones",
		reason, last.ID, last.Asked.UTC().Format("2006-01-02 15:04 MST")), nil
}

// compare checks the commands of which a node has a record, given in held, against the runs in the store. It counts those that agree in
// result.Known, and lists the others in result.Found. It reads the store after the node answered, so that it knows every command that
// began in between.
func (rc reconciler) compare(ctx context.Context, node string, held []executor.Held, result *Reconciled) error {
	return rc.st.View(ctx, func(tx store.Tx) error {
		for _, command := range held {
			runID, _, _ := strings.Cut(command.ID, "-")
			r, ok, err := runs.Get(tx, runID)
			if err != nil {
				return err
			}

			stateInStore := "unknown"
			if ok {
				stateInStore = disagreement(r, command)
			}
			if stateInStore == "" {
				result.Known++
				continue
			}

			result.Found = append(result.Found, NodeCommand{Node: node, ID: command.ID, Run: runID, Command: command.Command,
				State: command.State, Status: command.Status, Size: command.Size, At: command.At, Store: stateInStore})
		}

		return nil
	})
}

// disagreement compares what a node says of a command with the stored run that the command belongs to. It returns "" if they agree.
// Otherwise it returns the store's version for people, such as "failed, exit 1".
func disagreement(r runs.Run, command executor.Held) string {
	i := slices.IndexFunc(r.Steps, func(s runs.StepRecord) bool { return s.ID == command.ID })
	neverRan := command.State == executor.Revoked || command.State == executor.Prepared || command.State == executor.NotBegun
	switch {
	case neverRan:
		return ""
	// The node ran a command of which the stored run has no step.
	case i < 0:
		return string(r.State) + ", not begun"
	case r.State == runs.Running:
		return ""
	case command.State != executor.Finished:
		// A lost run agrees with a node on which the command is no longer alive and has no exit status.
		isAlive := command.State == executor.Running || command.State == executor.Orphan
		if r.State == runs.Lost && !isAlive {
			return ""
		}
		return string(r.State)
	case r.Steps[i].Exit == nil:
		return string(r.State) + ", without an exit status"
	case *r.Steps[i].Exit != command.Status:
		return fmt.Sprintf("%s, exit %d", r.State, *r.Steps[i].Exit)
	}

	return ""
}
