package app

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"alsbot/app/directread"
	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
)

// KatoAnswers is the end of the What of the check that says which of kato's answers alsbot understands.
const KatoAnswers = " kato"

// answers says which of a cluster's answers alsbot understands, and warns of each other one.
func (c *checker) answers(cluster model.Cluster, results model.Results) {
	what := "@" + cluster.Name + KatoAnswers
	answers := probe.CheckAnswers(cluster, results)
	var understood []string
	for _, a := range answers {
		if a.Problem == "" {
			understood = append(understood, strings.TrimPrefix(a.Source, "kato "))
		}
	}

	if len(understood) > 0 {
		c.say("ok", what, "understood: %s", strings.Join(understood, ", "))
	}

	for _, a := range answers {
		if a.Problem != "" && a.Consequence != "" {
			c.say("warn", what, "not understood: %s. %s", strings.TrimPrefix(a.Source, "kato "), a.Consequence)
		}
	}

	if len(understood) < len(answers) {
		c.say("warn", what, "to have alsbot learn these answers, run `alsbot doctor` and attach its file to a bug report")
	}
}

const (
	answersLimit = time.Minute // All answers of one cluster may take this long.
	answerLines  = 60          // A report shows this many lines of an answer.
	answerWidth  = 400         // A report shows this many bytes of a line.
)

// unreadAnswers asks the core of every cluster, and returns the answers that alsbot doesn't understand. Secrets are masked before
// an answer is shortened, because half a secret wouldn't be recognized.
func unreadAnswers(ctx context.Context, cfg *config.Config) string {
	exec := executor.New(slog.New(slog.DiscardHandler))
	defer exec.Close() //nolint:errcheck // only reads were sent

	ctx, cancel := context.WithTimeout(ctx, answersLimit)
	defer cancel()

	texts := make([]string, len(cfg.Clusters))
	var clusters sync.WaitGroup
	for i, cl := range cfg.Clusters {
		if !cl.IsHosts() {
			clusters.Go(func() { texts[i] = unreadAnswersOf(ctx, exec, cfg, cl) })
		}
	}

	clusters.Wait()
	return strings.Join(texts, "")
}

func unreadAnswersOf(ctx context.Context, exec *executor.Executor, cfg *config.Config, cl config.Cluster) string {
	r := directread.Reader{Exec: exec, Cluster: cl}
	seen, err := r.Survey(ctx)
	if !seen.Answered {
		return fmt.Sprintf("@%s couldn't be asked: %v\n", cl.Name, err)
	}

	answers := r.Answers(ctx, seen.Cluster)
	var b strings.Builder
	for _, a := range answers {
		if a.Problem == "" {
			continue
		}

		fmt.Fprintf(&b, "@%s, %s: %s\n", cl.Name, a.Source, a.Problem)
		lines := strings.Split(masked(strings.Join(printed.Lines(a.Output), "\n"), cfg.Secrets()...), "\n")
		for _, line := range lines[:min(len(lines), answerLines)] {
			fmt.Fprintf(&b, "  | %s\n", strings.ToValidUTF8(line[:min(len(line), answerWidth)], ""))
		}

		if more := len(lines) - answerLines; more > 0 {
			fmt.Fprintf(&b, "  and %s more\n", count(more, "line"))
		}
	}

	if b.Len() == 0 {
		return fmt.Sprintf("@%s: none\n", cl.Name)
	}
	return b.String()
}
