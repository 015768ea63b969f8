package truth

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"alsbot/executor"
)

// kind says what a command does, or what a contact with a machine can show.
type kind string

// These kinds only read.
const (
	noAnswer      kind = "no answer"
	healthCheck   kind = "health check"
	roleCheck     kind = "role check"
	aptReading    kind = "reading of dpkg"
	updateReading kind = "reading of updates"
	patchReading  kind = "reading of patches"
)

// These kinds change a machine.
const (
	drain   kind = "drain"
	undrain kind = "undrain"
	install kind = "installation"
	reboot  kind = "reboot"
	renew   kind = "restart of services"
	deploy  kind = "deployment"
	patch   kind = "kato patch"
	restart kind = "kato restart"
)

// changeTakes is how long a change works before it has its effect. So the end of a run and the next run's effect have different times.
const changeTakes = 10 * time.Second

// shows returns what a command that has answered can show.
func shows(argv []string) []kind {
	switch {
	case argv[0] == "systemctl":
		return []kind{healthCheck}
	case isKato(argv, "status"):
		return []kind{roleCheck}
	case isKato(argv, "patch", "status"):
		return []kind{patchReading}
	case isScript(argv, "apt-read", "state"):
		return []kind{aptReading}
	case isScript(argv, "apt-read"):
		return []kind{aptReading, updateReading}
	}
	return nil
}

// does returns how a command changes its machine, or "" if it doesn't.
func does(argv []string) kind {
	switch {
	case slices.Equal(argv, []string{"touch", drainedFile}):
		return drain
	case slices.Equal(argv, []string{"rm", "-f", drainedFile}):
		return undrain
	case slices.Contains(argv, deployScript):
		return deploy
	case isScript(argv, "apt-install", "install"):
		return install
	case isScript(argv, "apt-restart"):
		return renew
	case isScript(argv, "alsbot-reboot-once"):
		return reboot
	case isKato(argv, "patch", "install"):
		return patch
	case isKato(argv, "restart"):
		return restart
	}
	return ""
}

func isKato(argv []string, words ...string) bool {
	return argv[0] == "kato" && beginsWith(argv[1:], words)
}

func isScript(argv []string, words ...string) bool {
	return argv[0] == "sh" && len(argv) > 3 && beginsWith(argv[3:], words)
}

func beginsWith(argv, words []string) bool {
	return len(argv) >= len(words) && slices.Equal(argv[:len(words)], words)
}

// change is a command that changes a machine, as alsbot sent it first.
type change struct {
	id      string
	run     string
	kind    kind
	argv    []string
	machine *machine
	at      time.Time
	worked  bool // worked is true once the command has ended with status 0. The wire's lock guards this field.
}

// powerCut is a power cut that waits for a change.
type powerCut struct {
	skip   int           // how many changes pass before it
	after  time.Duration // from the beginning of the change
	struck *machine
	at     time.Time
}

// wire stands between alsbot and the machines. It notes each change, and what is true of a machine at each contact.
type wire struct {
	executor.Runner
	machines []*machine
	cuts     sync.WaitGroup

	mu      sync.Mutex
	changes []*change
	cut     *powerCut
	failure error
}

func (w *wire) machineAt(t executor.Target) *machine {
	i := slices.IndexFunc(w.machines, func(m *machine) bool { return m.sim.Addr(m.id) == t.Addr })
	return w.machines[i]
}

func (w *wire) Exec(ctx context.Context, t executor.Target, argv []string, out io.Writer) (int, error) {
	status, err := w.Runner.Exec(ctx, t, argv, out)
	switch {
	case ctx.Err() != nil:
	case err != nil:
		w.observe(w.machineAt(t), noAnswer)
	default:
		w.observe(w.machineAt(t), shows(argv)...)
	}
	return status, err
}

func (w *wire) Run(ctx context.Context, t executor.Target, c executor.Command, sink executor.Sink) (executor.Exit, error) {
	m := w.machineAt(t)
	sent := w.send(m, c)
	exit, err := w.Runner.Run(ctx, t, c, sink)
	if err != nil || exit.State != executor.Finished {
		w.observe(m)
		return exit, err
	}
	w.observe(m, shows(c.Argv)...)
	w.mu.Lock()
	defer w.mu.Unlock()
	if sent != nil {
		sent.worked = exit.Status == 0
	}
	return exit, nil
}

// send notes a command if it is a change, and lets a waiting power cut strike.
func (w *wire) send(m *machine, c executor.Command) *change {
	what := does(c.Argv)
	if what == "" {
		return nil
	}
	w.observe(m)
	w.mu.Lock()
	defer w.mu.Unlock()
	if i := slices.IndexFunc(w.changes, func(old *change) bool { return old.id == c.ID }); i >= 0 {
		return w.changes[i]
	}
	if c.Argv[0] != "kato" {
		m.sim.Takes(changeTakes, c.Argv...)
	}
	run, _, _ := strings.Cut(c.ID, "-")
	sent := &change{id: c.ID, run: run, kind: what, argv: c.Argv, machine: m, at: time.Now()}
	w.changes = append(w.changes, sent)
	if w.cut != nil && w.cut.struck == nil {
		w.countDown(w.cut, m)
	}
	return sent
}

func (w *wire) countDown(cut *powerCut, m *machine) {
	if cut.skip > 0 {
		cut.skip--
		return
	}
	cut.struck = m
	cut.at = time.Now().Add(cut.after)
	w.cuts.Go(func() {
		err := m.sim.Restart(context.Background(), m.sim, m.id, cut.after, time.Minute)
		w.observe(m)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.failure = errors.Join(w.failure, err)
	})
}

// observe notes the present state of a machine, and what a contact of these kinds has shown.
// kato reads and changes its whole cluster, so all nodes of an ALS cluster are observed together.
func (w *wire) observe(contacted *machine, kinds ...kind) {
	w.mu.Lock()
	defer w.mu.Unlock()
	cluster, err := contacted.sim.State()
	if err != nil {
		w.failure = errors.Join(w.failure, err)
		return
	}
	byKato := slices.Contains(kinds, roleCheck) || slices.Contains(kinds, patchReading)
	for _, m := range w.machines {
		if m != contacted && (m.sim != contacted.sim || !m.isALS()) {
			continue
		}
		now, err := m.read(cluster)
		w.failure = errors.Join(w.failure, err)
		m.history = append(m.history, now)
		for _, f := range flaws {
			visible := slices.ContainsFunc(kinds, func(k kind) bool { return slices.Contains(f.shownBy, k) })
			visible = visible && (m == contacted || byKato) || len(f.shownBy) == 0
			m.shown[f] = f.has(now) && (visible || m.shown[f])
		}
	}
}

// observeAll notes the present state of all machines.
func (w *wire) observeAll() {
	for _, m := range w.machines {
		if !m.isALS() || m.id == m.sim.Core {
			w.observe(m)
		}
	}
}

// stateAt returns the last state of a machine that was noted until a time.
func (w *wire) stateAt(m *machine, at time.Time) state {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range slices.Backward(m.history) {
		if !s.at.After(at) {
			return s
		}
	}
	return m.history[0]
}

// wasEver reports whether a machine was in some state at any time of a period.
func (w *wire) wasEver(m *machine, from, to time.Time, is func(state) bool) bool {
	first := w.stateAt(m, from)
	w.mu.Lock()
	defer w.mu.Unlock()
	return is(first) || slices.ContainsFunc(m.history, func(s state) bool { return s.at.After(from) && !s.at.After(to) && is(s) })
}

// evident returns the flaws that a machine has, and that alsbot could know of.
func (w *wire) evident(m *machine) []*flaw {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(flaws), func(f *flaw) bool { return !m.shown[f] })
}

// sent returns all changes so far, in their order.
func (w *wire) sent() []*change {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.changes)
}

func (w *wire) worked(c *change) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return c.worked
}

// arm sets the power cut that is to come, and returns the one before. Both may be nil.
func (w *wire) arm(cut *powerCut) *powerCut {
	w.mu.Lock()
	defer w.mu.Unlock()
	before := w.cut
	w.cut = cut
	return before
}

// trouble returns the errors of the simulator.
func (w *wire) trouble() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.failure
}
