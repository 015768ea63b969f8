package service

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"alsbot/app/setup/change"
	"alsbot/app/setup/visit"
	"alsbot/app/trust"
	"alsbot/internal/config"
)

// This file carries the steps from the person's process to one of root. Their arguments and results go through pipes, as JSON.

// Subcommand is the hidden subcommand of alsbot that calls Root.Do.
const Subcommand = "setup-as-root"

// Interrupted is the exit status of a process that Ctrl-C has ended.
const Interrupted = 130

// Step is something that root does with an argument.
type Step[In, Out any] string

// These are the steps, in their order. Start comes before the last one. Prepare is the first that changes anything.
const (
	ReadState     Step[struct{}, State]                   = "state"
	InspectKnown  Step[[]string, []change.Server]         = "known"
	InspectHere   Step[struct{}, Here]                    = "here"
	Examine       Step[CopyDirRequest, CopyDir]           = "examine"
	Plan          Step[change.Options, Preview]           = "plan"
	Prepare       Step[Preparation, map[string]visit.Key] = "prepare" // The result has an entry for each key file.
	Pack          Step[Installation, []byte]              = "pack"
	Install       Step[Installation, bool]                = "install" // The result is false if the config is no longer that of the plan.
	PrepareRestic Step[ResticHosts, []string]             = "restic"  // The result has a line for each failure.
	ReadOutcome   Step[[]string, Outcome]                 = "outcome"
)

// RefusedError is the failure of a step that root has tried.
type RefusedError string

func (r RefusedError) Error() string { return string(r) }

// startStep has the terminal in place of the pipes, because it shows the first backup.
const startStep = "start"

type reply[Out any] struct {
	Result  Out
	Failure string
}

// asRoot runs a step in this program, through sudo unless the caller is root.
func asRoot(ctx context.Context, step string, stdin io.Reader, stdout io.Writer, args ...string) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}

	argv := append([]string{program, Subcommand, step}, args...)
	if os.Getuid() != 0 {
		argv = append([]string{"sudo", "--"}, argv...)
	}

	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // sudo passes this on, and restores the terminal.
	cmd.Dir = "/"
	cmd.Stdin = stdin
	cmd.Stdout, cmd.Stderr = stdout, os.Stderr
	if err = cmd.Run(); err != nil { // At its prompt, sudo may end from Ctrl-C before this process has seen that signal.
		select {
		case <-ctx.Done():
		case <-time.After(200 * time.Millisecond):
		}
	}

	// sudo gives its command a terminal of its own, so Ctrl-C may reach only that command.
	if ended, ok := errors.AsType[*exec.ExitError](err); ctx.Err() != nil || ok && slices.Contains([]int{Interrupted, -1}, ended.ExitCode()) {
		return context.Canceled
	}
	return err
}

// Run has root do the step.
func (s Step[In, Out]) Run(ctx context.Context, in In) (out Out, err error) {
	question, err := json.Marshal(in)
	if err != nil {
		return out, err
	}

	var answer bytes.Buffer
	if err := asRoot(ctx, string(s), bytes.NewReader(question), &answer); err != nil {
		return out, fmt.Errorf("setup couldn't become root with sudo (%w). Run it on a terminal, as somebody who may use sudo here", err)
	}

	var r reply[Out]
	if err := json.Unmarshal(answer.Bytes(), &r); err != nil {
		return out, fmt.Errorf("reading the answer through sudo: %w", err)
	}
	if r.Failure != "" {
		return out, RefusedError(r.Failure)
	}
	return r.Result, nil
}

// Start checks the config, starts the service, and takes the first backup. It prints its own errors.
// known has the hosts of the call that the config had before. A cluster gets no backup while one of those lacks its data.
func Start(ctx context.Context, known []string) error {
	return asRoot(ctx, startStep, os.Stdin, os.Stdout, known...)
}

// Root does the steps. Its functions are those of the command line.
type Root struct {
	Show      func(text string)
	NoteTrust func(context.Context, *config.Config, trust.Addition) error
	// Connect returns the running bot.
	Connect func(*config.Config) Bot
}

// Do does one step for the process that has started this one.
func (root Root) Do(ctx context.Context, step string, args ...string) error {
	switch step {
	case string(ReadState):
		return ReadState.answer(ctx, readState)
	case string(InspectKnown):
		return InspectKnown.answer(ctx, inspectKnown)
	case string(InspectHere):
		return InspectHere.answer(ctx, inspectHere)
	case string(Plan):
		return Plan.answer(ctx, root.plan)
	case string(Pack):
		return Pack.answer(ctx, pack)
	case string(Examine):
		return Examine.answer(ctx, examine)
	case string(Prepare):
		return Prepare.answer(ctx, root.prepare)
	case string(Install):
		return Install.answer(ctx, root.install)
	case string(PrepareRestic):
		return PrepareRestic.answer(ctx, prepareRestic)
	case startStep:
		return root.start(ctx, args)
	case string(ReadOutcome):
		return ReadOutcome.answer(ctx, root.readOutcome)
	}

	return fmt.Errorf("there is no step %q. Run `alsbot setup`", step)
}

func (Step[In, Out]) answer(ctx context.Context, do func(context.Context, In) (Out, error)) error {
	var in In
	var r reply[Out]
	err := json.NewDecoder(os.Stdin).Decode(&in)
	if err == nil {
		r.Result, err = do(ctx, in)
	}
	if err != nil {
		r.Failure = err.Error()
	}
	return json.NewEncoder(os.Stdout).Encode(r)
}
