package ops_test

import (
	"slices"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops"
)

func TestPlainHostsInheritNoTraitOfALS(t *testing.T) {
	for _, op := range ops.Operations.For(model.HostsCluster) {
		hasRoles := op.Wide || op.Holds != nil || op.NotRestarted != nil
		if hasRoles || op.Scratch {
			t.Errorf("`%s` has a trait of ALS on plain hosts", op.Name)
		}
		for _, f := range op.Flags {
			if f.Kind == model.KindIP {
				t.Errorf("`%s --%s` takes an address on plain hosts", op.Name, f.Name)
			}
		}
	}
}

func TestBothFormsOfACommandHaveItsNameAndItsPlaceInHelp(t *testing.T) {
	for _, onALS := range ops.Operations {
		onHosts := onALS.OnKind(model.HostsCluster)
		if onHosts.Name != onALS.Name || onHosts.Listing.Topic != onALS.Listing.Topic || onHosts.Listing.Rank != onALS.Listing.Rank ||
			onHosts.Overridable != onALS.Overridable {
			t.Errorf("`%s` on ALS is `%s` on plain hosts, or stands elsewhere in help", onALS.Name, onHosts.Name)
		}
	}
}

func TestWhatRestrictsAnEntryHoldsOnPlainHostsToo(t *testing.T) {
	restart, _ := ops.Operations.Find("restart")
	restart.Who = []string{"U1"}
	restart.Clusters = []string{"web"}
	got := model.Catalogue{restart.WithCommonFlags()}.For(model.HostsCluster)[0]
	hasAt := slices.ContainsFunc(got.Flags, func(f model.Flag) bool { return f.Name == model.FlagAt })
	if !slices.Equal(got.Who, restart.Who) || !slices.Equal(got.Clusters, restart.Clusters) || !hasAt {
		t.Errorf("on plain hosts, it is for %v on %v, with the flags %v", got.Who, got.Clusters, got.Flags)
	}
}
