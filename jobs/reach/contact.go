package reach

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/store"
)

// ContactLog records whether alsbot reaches the clusters: the core on ALS, and any host on plain hosts. It writes when the answer
// changes, and a few times an hour otherwise, so that reads cost no durable writes.
type ContactLog struct {
	Config *config.Config
	Store  store.Store
	Log    *slog.Logger
	cores  sync.Map // *coreContact by the cluster's name

	machines sync.Map // *machineContact by the machine's ID
}

// coreContact is the state of the contact with one cluster. Its lock keeps the records of the attempts in order.
type coreContact struct {
	sync.Mutex
	reached time.Time    // the core's last answer, which may not be on record
	hosts   hostAttempts // only for plain hosts
}

// Record records the result of a call to a node. err is nil if the node answered. On ALS, Record ignores calls to other nodes
// than the core. It does nothing on a nil ContactLog.
func (l *ContactLog) Record(ctx context.Context, cluster string, t executor.Target, err error) {
	if l == nil || ctx.Err() != nil {
		return
	}

	c, ok := l.Config.Cluster(cluster)
	if !ok {
		return
	}

	isCoreOrHost := t.Addr == c.Core || hostAt(c, t) != ""
	if !isCoreOrHost {
		return
	}

	attempt := noContact(c, t, err)
	if err != nil && !attempt.Lost() { // The error says nothing about the contact.
		return
	}

	l.logError(ctx, c.Name, l.recordAbsence(ctx, c, t, attempt.Lost()))

	entry, _ := l.cores.LoadOrStore(c.Name, &coreContact{hosts: hostAttempts{}})
	core, _ := entry.(*coreContact)
	core.Lock()
	defer core.Unlock()

	if c.IsHosts() {
		if attempt, ok = core.hosts.add(c, t, attempt); !ok {
			return
		}
	}

	attempt.At = time.Now().UTC().Round(0)
	if err == nil {
		core.reached = attempt.At
	}

	attempt.Reached = core.reached
	l.logError(ctx, c.Name, l.storeContact(ctx, c.Name, attempt))
}

// logError logs an error of recording a contact, unless alsbot is stopping or the store is unavailable.
func (l *ContactLog) logError(ctx context.Context, cluster string, err error) {
	if err != nil && ctx.Err() == nil && !errors.Is(err, store.ErrUnavailable) {
		l.Log.Error("recording contact with a cluster", "cluster", cluster, "error", err)
	}
}

// storeContact stores the result of an attempt to reach a cluster, unless the stored record already covers it.
func (l *ContactLog) storeContact(ctx context.Context, cluster string, attempt report.Contact) error {
	var stored report.Contact
	err := l.Store.View(ctx, func(tx store.Tx) (err error) {
		stored, err = report.ReadContact(tx, cluster)
		return err
	})
	if err != nil || stored.Covers(attempt) {
		return err
	}
	return l.Store.Update(ctx, func(tx store.Tx) error { return report.RecordContact(tx, cluster, attempt) })
}

// noContact returns the cause and the fix if an error means that alsbot can't connect or log in to t, a cluster's core or plain host.
// For any other error it returns the zero value.
func noContact(c config.Cluster, t executor.Target, err error) report.Contact {
	var nodeErr *executor.Error
	if !errors.As(err, &nodeErr) || nodeErr.Node != t.Name { // A step that copies an archive calls a second node.
		return report.Contact{}
	}

	cause := nodeErr.NoContact(cmp.Or(hostAt(c, t), CoreHost(c)))
	if cause == "" {
		return report.Contact{}
	}

	_, fix := SplitAdvice(nodeErr)
	return report.Contact{Cause: cause, Fix: fix, Login: nodeErr.Kind != executor.Unreachable}
}
