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
	"syscall"
	"time"

	"alsbot/app/setup/change"
	"alsbot/app/setup/visit"
	"alsbot/app/trust"
	"alsbot/internal/config"
)

// This file carries the steps from the person's process to a process of root. Their arguments and results go through pipes, as JSON.

// Subcommand is the hidden subcommand of alsbot that calls Root.Do.
const Subcommand = "setup-as-root"

// Interrupted is the exit status of a process that Ctrl-C ended.
const Interrupted = 130

// Step names something that root does. It takes an argument of the type In, and returns a result of the type Out.
type Step[In, Out any] string

// These are the steps, in their order. Start comes before the last one. Prepare is the first step that changes anything.
const (
	ReadState     Step[struct{}, State]                   = "state"
	InspectKnown  Step[[]string, []change.Server]         = "known"
	InspectHere   Step[struct{}, Here]                    = "here"
	Examine       Step[CopyDirRequest, CopyDir]           = "examine"
	Plan          Step[change.Options, Preview]           = "plan"
	Prepare       Step[Preparation, map[string]visit.Key] = "prepare" // The result has an entry for each key file.
	Pack          Step[Installation, []byte]              = "pack"
	Install       Step[Installation, bool]                = "install" // The result is false if the config is no longer that of the plan.
	InstallZstd   Step[[]string, []string]                = "zstd"    // The result has a line for each failure.
	PrepareRestic Step[ResticHosts, []string]             = "restic"  // The result has a line for each failure.
	ReadOutcome   Step[[]string, Outcome]                 = "outcome"
)

// RefusedError is the failure of a step that root ran. Other errors of a step mean that sudo or the pipes failed.
type RefusedError string

func (r RefusedError) Error() string { return string(r) }

// startStep is no Step: it uses the terminal in place of the pipes, because it shows the first backup.
const startStep = "start"

// reply is the JSON that root's process prints. Failure is the text of the step's error, or "".
type reply[Out any] struct {
	Result  Out
	Failure string
}

// asRoot runs a step in a new process of this program, through sudo unless the caller is root. After Ctrl-C, it returns context.Canceled.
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

	err = cmd.Run()
	if err != nil { // At its prompt, sudo may end from Ctrl-C before this process has seen that signal.
		select {
		case <-ctx.Done():
		case <-time.After(200 * time.Millisecond):
		}
	}

	// sudo gives its command a terminal of its own, so Ctrl-C may reach only that command.
	if ctx.Err() != nil || wasInterrupted(err) {
		return context.Canceled
	}
	return err
}

// wasInterrupted reports whether the error of a command says that Ctrl-C or another signal ended the command.
func wasInterrupted(err error) bool {
	const killedBySignal = -1
	exitErr, hasExited := errors.AsType[*exec.ExitError](err)
	if !hasExited {
		return false
	}
	return exitErr.ExitCode() == Interrupted || exitErr.ExitCode() == killedBySignal
}

// Run has root do the step. If the step itself fails, the error is a RefusedError. With any error, out is the zero value.
func (s Step[In, Out]) Run(ctx context.Context, in In) (out Out, err error) {
	request, err := json.Marshal(in)
	if err != nil {
		return out, err
	}

	var response bytes.Buffer
	if err := asRoot(ctx, string(s), bytes.NewReader(request), &response); err != nil {
		return out, fmt.Errorf("setup couldn't become root with sudo (%w). Run it on a terminal, as somebody who may use sudo here", err)
	}

	var r reply[Out]
	if err := json.Unmarshal(response.Bytes(), &r); err != nil {
		return out, fmt.Errorf("reading the answer through sudo: %w", err)
	}
	if r.Failure != "" {
		return out, RefusedError(r.Failure)
	}
	return r.Result, nil
}

// Start checks the config, starts the service, and takes the first backup. It prints its own errors.
// known names the hosts of the call that the config had before. A cluster gets no backup while one of those hosts lacks its data.
func Start(ctx context.Context, known []string) error {
	return asRoot(ctx, startStep, os.Stdin, os.Stdout, known...)
}

// Root does the steps in root's process. The command line supplies its functions.
type Root struct {
	Show      func(text string)
	NoteTrust func(context.Context, *config.Config, trust.Addition) error
	// Connect returns the running bot.
	Connect func(*config.Config) Bot
}

// Do is the part of `alsbot setup` that runs as root. The person's process starts it through sudo for one step, such as "install".
// The step's argument and its result go through stdin and stdout as JSON. Only the step "start" takes args, and uses the terminal instead.
func (root Root) Do(ctx context.Context, step string, args ...string) error {
	switch step {
	case string(ReadState):
		return ReadState.serve(ctx, readState)
	case string(InspectKnown):
		return InspectKnown.serve(ctx, inspectKnown)
	case string(InspectHere):
		return InspectHere.serve(ctx, inspectHere)
	case string(Plan):
		return Plan.serve(ctx, root.plan)
	case string(Pack):
		return Pack.serve(ctx, pack)
	case string(Examine):
		return Examine.serve(ctx, examine)
	case string(Prepare):
		return Prepare.serve(ctx, root.prepare)
	case string(Install):
		return Install.serve(ctx, root.install)
	case string(InstallZstd):
		return InstallZstd.serve(ctx, installZstd)
	case string(PrepareRestic):
		return PrepareRestic.serve(ctx, prepareRestic)
	case startStep:
		return root.start(ctx, args)
	case string(ReadOutcome):
		return ReadOutcome.serve(ctx, root.readOutcome)
	}

	return fmt.Errorf("there is no step %q. Run `alsbot setup`", step)
}

// serve is root's side of Run: it reads the step's argument from stdin, calls do, and prints the reply. An error of the step goes into the
// reply, so serve only fails if it can't print.
func (Step[In, Out]) serve(ctx context.Context, do func(context.Context, In) (Out, error)) error {
	encoder := json.NewEncoder(os.Stdout)
	var in In
	if err := json.NewDecoder(os.Stdin).Decode(&in); err != nil {
		return encoder.Encode(reply[Out]{Failure: err.Error()})
	}

	result, err := do(ctx, in)
	if err != nil {
		return encoder.Encode(reply[Out]{Result: result, Failure: err.Error()})
	}
	return encoder.Encode(reply[Out]{Result: result})
}
