package bot

import (
	"context"
	"time"

	"alsbot/bot/grace"
	"alsbot/bot/slackapi"
	"alsbot/internal/records/problemstore"
	"alsbot/store"
)

// This file notices that Slack refuses a token, and records that for the list of problems. All replicas have the same tokens, so the
// replica that serves goes on serving.

const (
	// testEvery is how often the bot tests a token that works. Otherwise, the token may go unused for a day.
	testEvery = 15 * time.Minute
	// refusalLasts is how long Slack has to refuse a token before people are notified. A refused token is tested at this interval.
	refusalLasts = time.Minute
)

// followTokens tests the bot token regularly, and records in the store which tokens Slack refuses, until ctx ends.
func (b *Bot) followTokens(ctx context.Context) {
	lastTest := time.Now()
	for grace.Sleep(ctx, refusalLasts) {
		isTestDue := b.client.Outages.Refusal() != nil || time.Since(lastTest) >= testEvery
		if b.client.HasIdentity() && isTestDue {
			lastTest = time.Now()
			// The client remembers a refusal. A second call keeps a single wrong answer from reaching the monitoring.
			if slackapi.IsPermanent(b.client.AuthTest(ctx)) {
				_ = b.client.AuthTest(ctx)
			}
		}

		usesSockets := b.cfg.Slack.Mode != "http"
		// key is the token's key in the config, and status says whether and since when Slack refuses the token.
		for key, status := range b.client.Outages.Verdicts(usesSockets) {
			if err := b.recordToken(ctx, key, status); err != nil && ctx.Err() == nil {
				b.log.Error("noting whether Slack accepts a token", "token", key, "error", err)
			}
		}
	}
}

// recordToken records that Slack has refused a token for at least refusalLasts, and deletes the record when the token works again.
// key is the token's key in the config. The store is written only if something changed.
func (b *Bot) recordToken(ctx context.Context, key string, status slackapi.TokenStatus) error {
	var isRecorded bool
	err := b.st.View(ctx, func(tx store.Tx) (err error) {
		_, isRecorded, err = problemstore.RefusedTokens.Get(tx, key)
		return err
	})
	if err != nil {
		return err
	}

	works := status.Refusal == nil
	isRefusedForLong := !works && status.Latest.Sub(status.Since) >= refusalLasts
	switch {
	case works && isRecorded:
		return b.st.Update(ctx, func(tx store.Tx) error { return problemstore.RefusedTokens.Delete(tx, key) })
	case isRefusedForLong && !isRecorded:
		outage := problemstore.Outage{Since: status.Since.UTC().Round(0), Why: slackapi.Classify(status.Refusal).Code}
		return b.st.Update(ctx, func(tx store.Tx) error { return problemstore.RefusedTokens.Put(tx, key, outage) })
	}

	return nil
}
