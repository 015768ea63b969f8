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

// KatoAnswers is the suffix of Checked.What in the results that say which of kato's answers alsbot understands.
const KatoAnswers = " kato"

// checkKatoAnswers reports which answers of a cluster's kato alsbot understands, and warns about the other answers. kato is the
// administration tool of an ALS cluster, and results contains what its commands printed. An answer with no Problem was understood.
func (c *checker) checkKatoAnswers(cluster model.Cluster, results model.Results) {
	what := "@" + cluster.Name + KatoAnswers
	answers := probe.CheckAnswers(cluster, results)
	var understood []string
	for _, a := range answers {
		if a.Problem == "" {
			understood = append(understood, strings.TrimPrefix(a.Source, "kato "))
		}
	}

	if len(understood) > 0 {
		c.report("ok", what, "understood: %s", strings.Join(understood, ", "))
	}

	for _, a := range answers {
		if a.Problem != "" && a.Consequence != "" {
			c.report("warn", what, "not understood: %s. %s", strings.TrimPrefix(a.Source, "kato "), a.Consequence)
		}
	}

	if len(understood) < len(answers) {
		c.report("warn", what, "to have alsbot learn these answers, run `alsbot doctor` and attach its file to a bug report")
	}
}

const (
	answersTimeout = time.Minute // All answers of one cluster may take this long.
	maxAnswerLines = 60          // A report shows this many lines of an answer.
	maxAnswerWidth = 400         // A report shows this many bytes of a line.
)

// describeUnparsedAnswers runs the read-only commands of kato, the administration tool of ALS, on the main node of every ALS cluster.
// It returns the output that alsbot doesn't understand, as text for the report of `alsbot doctor`.
func describeUnparsedAnswers(ctx context.Context, cfg *config.Config) string {
	exec := executor.New(slog.New(slog.DiscardHandler))
	defer exec.Close() //nolint:errcheck // only reads were sent

	ctx, cancel := context.WithTimeout(ctx, answersTimeout)
	defer cancel()

	texts := make([]string, len(cfg.Clusters))
	var wg sync.WaitGroup
	for i, cl := range cfg.Clusters {
		if !cl.IsHosts() {
			wg.Go(func() { texts[i] = describeUnparsedAnswersOf(ctx, exec, cfg, cl) })
		}
	}

	wg.Wait()
	return strings.Join(texts, "")
}

// describeUnparsedAnswersOf runs the read-only commands of kato, the administration tool of ALS, on one cluster. For a bug report,
// it quotes the beginning of each answer that alsbot doesn't understand.
func describeUnparsedAnswersOf(ctx context.Context, exec *executor.Executor, cfg *config.Config, cl config.Cluster) string {
	reader := directread.Reader{Exec: exec, Cluster: cl}
	survey, err := reader.Survey(ctx)
	if !survey.Answered {
		return fmt.Sprintf("@%s couldn't be asked: %v\n", cl.Name, err)
	}

	answers := reader.Answers(ctx, survey.Cluster)
	var b strings.Builder
	for _, answer := range answers {
		if answer.Problem == "" {
			continue
		}

		fmt.Fprintf(&b, "@%s, %s: %s\n", cl.Name, answer.Source, answer.Problem)

		// Secrets are masked before the answer is shortened, because half a secret wouldn't be recognized.
		output := strings.Join(printed.Lines(answer.Output), "\n")
		lines := strings.Split(masked(output, cfg.Secrets()...), "\n")
		for _, line := range lines[:min(len(lines), maxAnswerLines)] {
			shortened := line[:min(len(line), maxAnswerWidth)]
			fmt.Fprintf(&b, "  | %s\n", strings.ToValidUTF8(shortened, ""))
		}

		if more := len(lines) - maxAnswerLines; more > 0 {
			fmt.Fprintf(&b, "  and %s more\n", pluralize(more, "line"))
		}
	}

	if b.Len() == 0 {
		return fmt.Sprintf("@%s: none\n", cl.Name)
	}
	return b.String()
}
