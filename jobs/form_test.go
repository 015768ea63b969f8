package jobs_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/sim/enginetest"
)

// A form offers what a person may request, and nothing of clusters that they don't
// see, also in the channel of such a cluster.
func TestAFormShowsWhatItsPersonMaySee(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		other := c.Clusters[0]
		other.Name, other.Channel, other.Approvals = "test", "C0TEST", "C0TEST"
		c.Clusters[0].Access.Viewer = []string{"U0ANN"}
		c.Clusters = append(c.Clusters, other)
	})
	h.UntilEnded(h.Run("U0ANN", "status @prod"))
	form := func(user string) reply.Form {
		t.Helper()
		f, err := h.Engine.Form(t.Context(), runs.Principal{Source: runs.FromSlack, ID: user}, model.Request{Operation: "output"}, h.Config.Clusters[0].Channel)
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	can := func(f reply.Form, name string) bool {
		return slices.ContainsFunc(f.Operations, func(op model.Operation) bool { return op.Name == name })
	}
	if f := form("U0ANN"); f.Request.Cluster != "prod" || len(f.Choices(model.KindName, model.NamesRun)) != 1 || !can(f, "patch install") {
		t.Errorf("an operator is offered %+v", f)
	}
	f := form("U0EVE")
	if f.Request.Cluster != "" || !slices.Equal(f.Clusters, []string{"test"}) || len(f.Choices(model.KindName, model.NamesRun)) > 0 || len(f.Choices(model.KindIP, "")) > 0 {
		t.Errorf("who doesn't see @prod is offered %+v", f)
	}
	if can(f, "patch install") || !can(f, "status") {
		t.Error("a viewer is offered changes, or no reads")
	}
}

// A procedure that only other clusters have is told to nobody who doesn't see them.
func TestHelpHidesOthersProcedures(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		other := c.Clusters[0]
		other.Name, other.Channel, other.Core = "vault", "C0VAULT", "10.7.7.7:22"
		other.Access = config.Access{Viewer: []string{"U0BOSS"}, Operator: []string{"U0BOSS"}, Approver: []string{"U0BOSS"}}
		c.Clusters = append(c.Clusters, other)
		c.Procedures = []config.Procedure{{Name: "tenant wipe", Summary: "x", Effect: "read", Clusters: []string{"vault"},
			Params: []config.Param{{Name: "TENANT", Kind: "one_of", Values: []string{"acme-bank", "beta-clinic"}}},
			Steps:  []config.Step{{Name: "x", On: "core", Run: []string{"true"}}}}}
	})
	for _, text := range []string{"help", "help tenant wipe", "help tenant"} {
		if a := h.Ask("U0EVE", text); strings.Contains(a.Text+a.Pre+fmt.Sprint(a.Groups), "tenant wipe") && !strings.Contains(a.Text, "there is no command") || strings.Contains(a.Text+a.Pre+fmt.Sprint(a.Groups), "acme") {
			t.Errorf("%s: %s%s", text, a.Text, a.Pre)
		}
		if a := h.Ask("U0BOSS", text); !strings.Contains(a.Text+a.Pre+fmt.Sprint(a.Groups), "tenant wipe") {
			t.Errorf("%s, of who sees the cluster: %s%s", text, a.Text, a.Pre)
		}
	}
}

// A form offers no flag that the cluster's kato doesn't have.
func TestAFormKnowsItsKato(t *testing.T) {
	t.Parallel()
	for generation, has := range map[model.Generation]bool{model.ALS10: false, model.ALS13: true} {
		h := enginetest.New(t, func(c *config.Config) { c.Clusters[0].Generation = string(generation) })
		h.UntilEnded(h.Run("U0ANN", "status @prod"))
		f, err := h.Engine.Form(t.Context(), runs.Principal{Source: runs.FromSlack, ID: "U0ANN"}, model.Request{Cluster: "prod"}, "")
		if err != nil {
			t.Fatal(err)
		}
		op, found := f.Operations.Find("import cluster")
		if !found || has != slices.ContainsFunc(op.Flags, func(fl model.Flag) bool { return fl.Name == "fix-app-paths" }) {
			t.Errorf("%s: the form has %v", generation, op.Flags)
		}
	}
}
