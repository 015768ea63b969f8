package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/jobs/reply"
)

// This file has the questions of the short form.

// proposed is the answer to POST /propose.
type proposed struct {
	reply.Answer
	Question *reply.Question
}

// propose sends a command, asks what the bot wants to know, and follows the run.
func (c *cli) propose(cmd *cobra.Command, l *local, text string, f shortFlags) error {
	ask := newAsker(cmd, f.asJSON)
	p := reply.Proposal{Text: text}
	for {
		ans, err := l.send(cmd, p, f)
		if err != nil {
			return err
		}

		if ans.Question != nil {
			if err := ask.confirm(cmd.Context(), l, *ans.Question); err != nil {
				return err
			}
			p.At, p.Digest = ans.Question.At, ans.Question.Digest
			continue
		}

		offered := offeredCommands(ans.Answer, l.advisor.catalogue())
		if len(offered) == 0 || !ask.hasTerminal {
			return c.printAnswerOrChanges(cmd, l, p.Text, ans.Answer, f.wait, f.asJSON)
		}

		if len(ans.Buttons) == 0 {
			l.advisor.showText(ask.out, ans.Text)
		}
		if p.Text, err = ask.pick(cmd.Context(), l.advisor, offered); err != nil {
			return err
		}

		p = reply.Proposal{Text: inFull(p.Text, l.advisor.commands(), f.dryRun)}
	}
}

// offeredCommands returns the commands of which a person can choose one in the place of a refused command. An offer that only fills a
// form is none.
func offeredCommands(ans reply.Answer, all model.Catalogue) (commands []string) {
	if !ans.Bad {
		return nil
	}

	for _, b := range ans.Buttons {
		commands = append(commands, b.Command)
	}

	for _, form := range ans.Forms {
		if _, err := grammar.ParseForAnyKind(form.Command, all); err != nil {
			return commands
		}
		commands = append(commands, form.Command)
	}

	return commands
}

// send gives the bot a command. With --yes, it is the same as for `do`.
func (l *local) send(cmd *cobra.Command, p reply.Proposal, f shortFlags) (ans proposed, err error) {
	p.Key = rand.Text()
	if f.yes {
		err = l.decode(cmd.Context(), http.MethodPost, "/ask", p, &ans)
		return ans, err
	}

	waiting := startProgress(cmd.ErrOrStderr(), "checking the servers")
	defer waiting.end()

	err = l.decode(cmd.Context(), http.MethodPost, "/propose", p, &ans)
	if err != nil && strings.HasPrefix(err.Error(), unknownPath) {
		err = advised{errors.New("the running alsbot is older than this program, and has no short form"),
			"Restart it with this version, or put `do` before the command"}
	}

	return ans, err
}

// asker asks the person at the terminal. Its questions go to stderr, so that they stay out of a result that is redirected.
type asker struct {
	in          *bufio.Reader
	out         io.Writer
	hasTerminal bool
}

func newAsker(cmd *cobra.Command, asJSON bool) asker {
	in, isFile := cmd.InOrStdin().(*os.File)
	a := asker{in: bufio.NewReader(cmd.InOrStdin()), out: cmd.ErrOrStderr()}
	a.hasTerminal = isFile && term.IsTerminal(int(in.Fd())) && isTerminal(a.out) && !asJSON
	if asJSON {
		a.out = io.Discard // Programs read the error there.
	}
	return a
}

var errDeclined = errors.New("nothing started")

// read returns the answer to a question, in lower case.
func (a asker) read(ctx context.Context, question string) (string, error) {
	s := screenOf(a.out)
	_, _ = io.WriteString(a.out, s.styled(bold, s.plain(question))+" ")
	typed := make(chan string, 1)
	go func() {
		text, _ := a.in.ReadString('\n') // The end of the input is no yes.
		typed <- text
	}()

	select {
	case text := <-typed:
		if strings.HasSuffix(text, "\n") {
			return strings.ToLower(strings.TrimSpace(text)), nil
		}
	case <-ctx.Done():
	}

	_, _ = io.WriteString(a.out, "\n")
	return "", errDeclined
}

// agree returns an error unless the person answers a question with yes.
func (a asker) agree(ctx context.Context, question string) error {
	answer, err := a.read(ctx, question+" [y/N]")
	if err == nil && answer != "y" && answer != "yes" {
		return errDeclined
	}
	return err
}

// confirm shows what a command is going to do, and returns an error unless the person agrees.
func (a asker) confirm(ctx context.Context, l *local, q reply.Question) error {
	showRequest(a.out, l.advisor, q.Headline, q.Lines)
	if !a.hasTerminal {
		return usageError{advised{errors.New("nothing started, because there is no terminal to ask"), "To answer yes, add --yes"}}
	}
	return a.agree(ctx, "Go ahead?")
}

// pick returns the command that the person chooses by its number or by its cluster.
func (a asker) pick(ctx context.Context, shell advisor, commands []string) (string, error) {
	if len(commands) == 1 {
		return commands[0], a.agree(ctx, "Run "+shell.forShell(commands[0])+"?")
	}

	for i, command := range commands {
		showRaw(a.out, fmt.Sprintf("%s%d  %s", rowIndent, i+1, command))
	}

	for {
		answer, err := a.read(ctx, "Which one?")
		if err != nil || answer == "" {
			return "", errDeclined
		}
		for i, command := range commands {
			if cluster := grammar.NamedCluster(command); answer == strconv.Itoa(i+1) || cluster != "" && answer == cluster || answer == "@"+cluster {
				return command, nil
			}
		}
		show(a.out, "Type a number, or the name of a cluster. An empty answer starts nothing.")
	}
}

// showRequest prints what an approver would read of a plan.
func showRequest(out io.Writer, a advisor, headline string, lines []string) {
	s := screenOf(out)
	line(out, s.styled(bold, wrap(s.oneLine(headline), s.columns, 0)))
	for _, text := range lines {
		a.showText(out, text)
	}
}
