package jobs_test

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/jobs"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
	"alsbot/sim/enginetest"
	"alsbot/store"
)

// farDirectory has no cache, and takes 400 ms for each answer. It never answers for the group S0STUCK. U0ANN is in every other group.
type farDirectory struct{ enginetest.Groups }

func answerAfter(ctx context.Context, delay time.Duration) error {
	select {
	case <-time.After(delay):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (*farDirectory) Members(ctx context.Context, group string, _ access.Freshness) ([]string, error) {
	delay := 400 * time.Millisecond
	if group == "S0STUCK" {
		delay = time.Hour
	}
	if err := answerAfter(ctx, delay); err != nil {
		return nil, err
	}
	return []string{"U0ANN"}, nil
}

func (*farDirectory) Person(ctx context.Context, _ string, _ access.Freshness) (access.Person, error) {
	return access.Person{Membership: access.FullMember}, answerAfter(ctx, 400*time.Millisecond)
}

func TestAllGroupsAndThePersonAreLookedUpAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := &config.Config{}
		for i := range 10 {
			groups := []string{"S0STUCK", fmt.Sprint("S0TEAM", i)}
			cfg.Clusters = append(cfg.Clusters, config.Cluster{Name: fmt.Sprint("c", i), Core: fmt.Sprint("core", i), Zone: "UTC",
				Access: config.Access{Operator: groups, Approver: groups}})
		}
		st, err := store.OpenBolt(filepath.Join(t.TempDir(), "alsbot.db"), store.Ballast(0))
		if err != nil {
			t.Fatal(err)
		}
		defer st.Close()
		log := slog.New(slog.DiscardHandler)
		exec := executor.New(log)
		defer exec.Close()
		e, err := jobs.New(jobs.Options{Config: cfg, Store: st, Ledger: runs.NewLedger(st), Runner: exec, Directory: &farDirectory{}, Log: log})
		if err != nil {
			t.Fatal(err)
		}
		for _, tt := range []struct{ user, command, want string }{
			{"U0ANN", "clusters", "@c9"},
			{"U0ANN", "whoami", "@c9"},
			{"U0ANN", "audit", "no entries"},
			{"U0ANN", "unfreeze @c9", "Nothing is frozen"},
			{"U0EVE", "unfreeze", "couldn't look up your access"}, // she may be in the group that doesn't answer
		} {
			typed := time.Now()
			ans, err := e.Ask(t.Context(), reply.Ask{Key: tt.command, By: enginetest.Slack(tt.user), Text: tt.command})
			if took := time.Since(typed); err != nil || took > 1500*time.Millisecond || !strings.Contains(ans.Text+ans.Pre, tt.want) {
				t.Errorf("`%s` of %s after %s: %+v, %v", tt.command, tt.user, took, ans, err)
			}
		}
	})
}
