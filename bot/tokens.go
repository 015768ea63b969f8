package bot

import (
	"context"
	"time"

	"alsbot/bot/grace"
	"alsbot/bot/slackapi"
	"alsbot/internal/records/problemstore"
	"alsbot/store"
)

// This file notices that Slack refuses a token, and records that for the list of problems. Replicas share their tokens, so the one that
// serves goes on serving.

const (
	// testEvery is how often the bot tests a token that works. Nothing else may need it for a day.
	testEvery = 15 * time.Minute
	// refusalLasts is how long Slack has to refuse a token before people hear of it. A refused token is tested at this interval.
	refusalLasts = time.Minute
)

// followTokens works until ctx ends.
func (b *Bot) followTokens(ctx context.Context) {
	tested := time.Now()
	for grace.Sleep(ctx, refusalLasts) {
		if b.client.HasIdentity() && (b.client.Outages.Refusal() != nil || time.Since(tested) >= testEvery) {
			tested = time.Now()
			// The client remembers a refusal. A second call keeps a single wrong answer from reaching the monitoring.
			if slackapi.IsPermanent(b.client.AuthTest(ctx)) {
				_ = b.client.AuthTest(ctx)
			}
		}

		for key, verdict := range b.client.Outages.Verdicts(b.cfg.Slack.Mode != "http") {
			if err := b.recordToken(ctx, key, verdict); err != nil && ctx.Err() == nil {
				b.log.Error("noting whether Slack accepts a token", "token", key, "error", err)
			}
		}
	}
}

func (b *Bot) recordToken(ctx context.Context, key string, v slackapi.TokenStatus) error {
	var isRecorded bool
	err := b.st.View(ctx, func(tx store.Tx) (err error) {
		_, isRecorded, err = problemstore.RefusedTokens.Get(tx, key)
		return err
	})

	switch {
	case v.Refusal == nil && isRecorded:
		return b.st.Update(ctx, func(tx store.Tx) error { return problemstore.RefusedTokens.Delete(tx, key) })
	case v.Refusal != nil && !isRecorded && err == nil && v.Latest.Sub(v.Since) >= refusalLasts:
		refused := problemstore.Outage{Since: v.Since.UTC().Round(0), Why: slackapi.Classify(v.Refusal).Code}
		return b.st.Update(ctx, func(tx store.Tx) error { return problemstore.RefusedTokens.Put(tx, key, refused) })
	}

	return err
}
