package rolls_test

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"
	"time"

	"alsbot/executor"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// booting is the nodes, with another answer from a node that refuses connections.
type booting struct {
	executor.Runner
	answer func(out io.Writer) error
}

func (b booting) Exec(ctx context.Context, t executor.Target, argv []string, out io.Writer) (int, error) {
	status, err := b.Runner.Exec(ctx, t, argv, out)
	if e := (*executor.Error)(nil); errors.As(err, &e) && e.Kind == executor.Unreachable {
		return 0, b.answer(out)
	}
	return status, err
}

func inSlack(t *testing.T, between func(executor.Runner) executor.Runner, command string, test func(b *bubble.Bubble, id string)) {
	t.Helper()
	bubble.Test(t, bubble.Options{Nodes: node.Options{Hosts: true}, Between: between}, func(_ *testing.T, b *bubble.Bubble) {
		b.Nodes.Takes(5*time.Minute, "env")
		id := b.Say(scene.Ann, command).Run
		b.See("Approve")
		b.Sleep(5 * time.Second)
		b.Press(scene.Bob, "Approve", id)
		test(b, id)
	})
}

func answering(answer func(io.Writer) error) func(executor.Runner) executor.Runner {
	return func(nodes executor.Runner) executor.Runner { return booting{nodes, answer} }
}

func TestARefusedLoginAndAnErrorTextAreNoProofOfAReboot(t *testing.T) {
	sweep.Slow(t)
	for _, answer := range []func(io.Writer) error{
		func(io.Writer) error {
			return &executor.Error{Kind: executor.Denied, Doing: "logging in", Cause: "refused"}
		},
		func(out io.Writer) error { _, err := io.WriteString(out, "boot=System is going down\n"); return err },
	} {
		inSlack(t, answering(answer), "os reboot --all", func(b *bubble.Bubble, id string) {
			b.See(`web1: done.*web2: rebooting \(drained\).*web3: untouched`)
			b.Ended(id, runs.Succeeded)
		})
	}
}

func TestAChangedHostKeyStopsTheRollAtOnce(t *testing.T) {
	changed := func(io.Writer) error {
		return &executor.Error{Kind: executor.HostKey, Doing: "connecting", Cause: "another key"}
	}
	inSlack(t, answering(changed), "os reboot --all", func(b *bubble.Bubble, id string) {
		if r := b.Ended(id, runs.Failed); r.Ended.Sub(r.Started) > time.Minute {
			t.Errorf("the run took %s", r.Ended.Sub(r.Started))
		}
		b.See("host key has changed.*web2 and web3 are untouched.*alsbot trust web")
	})
}

// slowInstall is the nodes, on which the command that installs packages begins with "env", so that it takes its time.
type slowInstall struct{ executor.Runner }

func (s slowInstall) Run(ctx context.Context, t executor.Target, c executor.Command, sink executor.Sink) (executor.Exit, error) {
	if slices.Contains(c.Argv, "apt-install") && slices.Contains(c.Argv, "install") {
		c.Argv = append([]string{"env"}, c.Argv...)
	}
	return s.Runner.Run(ctx, t, c, sink)
}

func TestARequestForPatchesGivesEachVersionALine(t *testing.T) {
	bubble.Test(t, bubble.Options{Nodes: node.Options{Hosts: true}}, func(_ *testing.T, b *bubble.Bubble) {
		b.Say(scene.Ann, "os patch")
		b.See(`\n• curl → \S+ · [^\n]*\n• libc6 .*packages on each node:\n  curl \S+ → \S+\n  libc6 `)
	})
}

func TestACancelWaitsForDpkg(t *testing.T) {
	sweep.Slow(t)
	slow := func(nodes executor.Runner) executor.Runner { return slowInstall{nodes} }
	inSlack(t, slow, "os patch", func(b *bubble.Bubble, id string) {
		b.Sleep(time.Minute)
		b.Say(scene.Ann, "cancel "+id)
		b.See("lets the present step finish")
		b.Stop()
		b.Start()
		r := b.Ended(id, runs.Cancelled)
		install := r.Steps[slices.IndexFunc(r.Steps, func(s runs.StepRecord) bool { return s.Step.Finishes })]
		if install.HasFailed() || install.Ended.Sub(install.Started) < 5*time.Minute {
			t.Errorf("the installation was interrupted: %s", install.Trouble)
		}
		b.See("web1 wasn't rebooted and is still drained")
	})
}
