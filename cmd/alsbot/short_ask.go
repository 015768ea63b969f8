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

// This file contains the questions of the short form.

// proposed is the answer to POST /propose.
type proposed struct {
	reply.Answer
	Question *reply.Question
}

// propose sends a command to the bot, and follows its run. If the bot needs the person's consent, propose asks for it, and sends the
// command again. If the bot refuses and offers other commands, the person at a terminal can choose one.
func (c *cli) propose(cmd *cobra.Command, client *botClient, text string, flags shortFlags) error {
	ask := newAsker(cmd, flags.asJSON)
	proposal := reply.Proposal{Text: text}
	for {
		answer, err := client.send(cmd, proposal, flags)
		if err != nil {
			return err
		}

		if answer.Question != nil {
			if err := ask.confirm(cmd.Context(), client, *answer.Question); err != nil {
				return err
			}
			// The command is sent again with the time and the digest of the plan to which the person agreed.
			proposal.At, proposal.Digest = answer.Question.At, answer.Question.Digest
			continue
		}

		offered := offeredCommands(answer.Answer, client.advisor.catalogue())
		if len(offered) == 0 || !ask.hasTerminal {
			return c.printAnswerOrChanges(cmd, client, proposal.Text, answer.Answer, flags.wait, flags.asJSON)
		}

		if len(answer.Buttons) == 0 {
			client.advisor.showText(ask.out, answer.Text)
		}
		chosen, err := ask.pick(cmd.Context(), client.advisor, offered)
		if err != nil {
			return err
		}
		proposal = reply.Proposal{Text: expandShortForm(chosen, client.advisor.commands(), flags.dryRun)}
	}
}

// offeredCommands returns the commands that a person can choose instead of a refused (Bad) command. In Slack, they are buttons, or open
// a form. The list ends before the first form whose command is incomplete, because a terminal can't fill in the rest.
func offeredCommands(answer reply.Answer, catalogue model.Catalogue) (commands []string) {
	if !answer.Bad {
		return nil
	}

	for _, b := range answer.Buttons {
		commands = append(commands, b.Command)
	}

	for _, form := range answer.Forms {
		if _, err := grammar.ParseForAnyKind(form.Command, catalogue); err != nil {
			return commands
		}
		commands = append(commands, form.Command)
	}

	return commands
}

// send sends the bot a command that was typed without `do`. The answer may be a question, if the command needs the person's consent.
// With --yes, it is sent as `do` sends a command, so the bot asks no question.
func (client *botClient) send(cmd *cobra.Command, proposal reply.Proposal, flags shortFlags) (answer proposed, err error) {
	proposal.Key = rand.Text()
	if flags.yes {
		err = client.decode(cmd.Context(), http.MethodPost, "/ask", proposal, &answer)
		return answer, err
	}

	waiting := startProgress(cmd.ErrOrStderr(), "checking the servers")
	defer waiting.end()

	err = client.decode(cmd.Context(), http.MethodPost, "/propose", proposal, &answer)
	if err != nil && strings.HasPrefix(err.Error(), unknownPath) {
		return answer, advisedError{errors.New("the running alsbot is older than this program, and has no short form"),
			"Restart it with this version, or put `do` before the command"}
	}

	return answer, err
}

// asker asks the person at the terminal. Its questions go to stderr, so that they stay out of a result that is redirected.
type asker struct {
	in          *bufio.Reader
	out         io.Writer
	hasTerminal bool
}

// newAsker returns an asker for a command. It can ask only if both stdin and stderr are a terminal, and no JSON is wanted.
func newAsker(cmd *cobra.Command, asJSON bool) asker {
	stdin, isFile := cmd.InOrStdin().(*os.File)
	readsTerminal := isFile && term.IsTerminal(int(stdin.Fd()))

	a := asker{in: bufio.NewReader(cmd.InOrStdin()), out: cmd.ErrOrStderr()}
	a.hasTerminal = readsTerminal && isTerminal(a.out) && !asJSON
	if asJSON {
		a.out = io.Discard // Programs read the JSON of an error from stderr.
	}
	return a
}

var errDeclined = errors.New("nothing started")

// read asks a question, and returns the answer in lower case. It returns errDeclined if the input or ctx ends first.
func (a asker) read(ctx context.Context, question string) (string, error) {
	s := screenOf(a.out)
	_, _ = io.WriteString(a.out, s.styled(bold, s.plain(question))+" ")

	typed := make(chan string, 1)
	go func() {
		text, _ := a.in.ReadString('\n') // The end of the input doesn't count as yes.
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
	if err != nil {
		return err
	}
	if answer != "y" && answer != "yes" {
		return errDeclined
	}
	return nil
}

// confirm shows what a command is going to do, and returns an error unless the person agrees.
func (a asker) confirm(ctx context.Context, client *botClient, q reply.Question) error {
	showRequest(a.out, client.advisor, q.Headline, q.Lines)
	if !a.hasTerminal {
		return usageError{advisedError{errors.New("nothing started, because there is no terminal to ask"), "To answer yes, add --yes"}}
	}
	return a.agree(ctx, "Go ahead?")
}

// pick returns the command that the person chooses by its number or by its cluster. A single command only needs a yes.
func (a asker) pick(ctx context.Context, adv advisor, commands []string) (string, error) {
	if len(commands) == 1 {
		return commands[0], a.agree(ctx, "Run "+adv.forShell(commands[0])+"?")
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
			cluster := grammar.NamedCluster(command)
			namesCluster := answer == cluster || answer == "@"+cluster
			if answer == strconv.Itoa(i+1) || namesCluster {
				return command, nil
			}
		}
		show(a.out, "Type a number, or the name of a cluster. An empty answer starts nothing.")
	}
}

// showRequest prints what an approver would read of a plan.
func showRequest(out io.Writer, a advisor, headline string, lines []string) {
	s := screenOf(out)
	printLine(out, s.styled(bold, wrap(s.oneLine(headline), s.columns, 0)))
	for _, text := range lines {
		a.showText(out, text)
	}
}
