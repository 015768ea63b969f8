package osupdates

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model"
)

// Each of these kernels frees 40 KiB in /boot.
const (
	firstKernel  = "apt:kernel 6.1-1/linux-image-6.1-1=1\napt:kernel 6.1-1/linux-headers-6.1-1=1\napt:kernel-room 6.1-1 /boot 40\n"
	secondKernel = "apt:kernel 6.1-2/linux-image-6.1-2=2\napt:kernel-room 6.1-2 /boot 40\n"
	oneUpdate    = "apt:plan Inst lib [1] (2 Debian [all])\n"
)

func purgingHost() model.Cluster {
	c := hosts(1)
	c.OS.RemoveOldKernels = true
	return c
}

func withKernels(read, kernels string) map[string]string {
	return map[string]string{stepRead.Key: healthyNode + read, stepKernels.Key: kernels}
}

// outcomeOf returns why a plan has stopped and its advice, or else the kernels that the plan purges.
func outcomeOf(c model.Cluster, p model.Plan) string {
	if f, stopped := p.Stopped(); stopped {
		return f.Text + ". " + f.Fix.String()
	}
	return "purges [" + purgesOf(p).phrase(c) + "]"
}

func TestAFirstPlanChoosesKernelsAndCountsTheirRoom(t *testing.T) {
	const full = oneUpdate + "apt:problem full /boot 20 100\n"
	on := model.OS{RemoveOldKernels: true}
	excluding := model.OS{RemoveOldKernels: true, ExcludeOn: map[string][]string{"web1": {"linux-headers-*"}}}
	for name, tt := range map[string]struct {
		os         model.OS
		read, want string
	}{
		"without the key":         {model.OS{}, oneUpdate, "purges []"},
		"full, without the key":   {model.OS{}, full, "With os.remove_old_kernels"},
		"just enough room":        {on, full, "kernels 6.1-1 and 6.1-2 from web1"},
		"another disk is full":    {on, full + "apt:problem full /var 20 21\n", "/var is too full"},
		"no update":               {on, "", "purges []"},
		"a kernel gets an update": {on, "apt:plan Inst linux-image-6.1-2 [2] (3 Debian [all])\n", "kernel 6.1-1 from"},
		"excluded":                {excluding, oneUpdate, "kernel 6.1-2 from"},
		"full, and excluded":      {excluding, full, "don't free enough"},
		"a name without the key":  {model.OS{RemoveOldKernels: true, KeepKernelsOn: []string{"web1"}}, full, "in every cluster"},
	} {
		c := hosts(1)
		c.OS = tt.os
		if got := outcomeOf(c, planned(t, c, withKernels(tt.read, secondKernel+firstKernel))); !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestUnreadableKernelsStayAndStopNoUpdate(t *testing.T) {
	p := planned(t, purgingHost(), withKernels(oneUpdate, firstKernel+"apt:kernel 6.1-2/--force=1\n"))
	warns := slices.ContainsFunc(p.Findings, func(f model.Finding) bool { return strings.Contains(f.Text, "Old kernels stay on web1") })
	if !warns || p.Digest() != planned(t, hosts(1), withKernels(oneUpdate, "")).Digest() {
		t.Errorf("the plan purges %v, and finds %v", purgesOf(p), p.Findings)
	}
}

func TestALaterPlanIsBoundToTheKernelsOfTheFirst(t *testing.T) {
	c := purgingHost()
	first := planned(t, c, withKernels(oneUpdate, firstKernel))
	c.Planned = &first
	if i := slices.IndexFunc(first.Steps, func(s model.Step) bool { return s.Key == stepPurge.Key }); !first.Steps[i].Finishes {
		t.Error("a cancel would interrupt the purge")
	}
	for _, now := range []map[string]string{
		nil, {stepKernels.Key: firstKernel + secondKernel, stepCheck.Key: "apt:problem full /boot 60 100\n"},
	} {
		if later := planned(t, c, now); later.Digest() != first.Digest() {
			t.Errorf("%q: %v", now, Patch.OnKind(model.HostsCluster).Differences(first, later))
		}
	}
	stops := func(want string, now map[string]string) {
		t.Helper()
		if got := outcomeOf(c, planned(t, c, now)); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	stops("too full", map[string]string{stepKernels.Key: firstKernel + secondKernel, stepCheck.Key: "apt:problem full /boot 59 100\n"})
	stops("can no longer be removed", map[string]string{stepKernels.Key: "apt:problem kernel-needed linux-image-6.1-1\n"})
	c.OS.Exclude = []string{"linux-h*"}
	stops("os.exclude now names linux-headers-6.1-1", nil)
	c.OS = model.OS{}
	stops("os.remove_old_kernels is now off", nil)
}

func TestOnlyTheListOfDpkgProvesAPurge(t *testing.T) {
	c := purgingHost()
	p := planned(t, c, withKernels(oneUpdate, secondKernel))
	for _, tt := range []struct {
		during, after string
		want          model.Outcome
		removed       bool
	}{
		{"apt:changed linux-image-6.1-2\n", "", model.Succeeded, true},
		{"", "", model.Succeeded, false},
		{"apt:changed linux-image-6.1-2\n", "apt:have linux-image-6.1-2 2 install installed\n", model.Failed, false},
	} {
		outputs := map[string]string{stepPurge.Key: tt.during, stepAfter.Key: healthyNode + "apt:have lib 2 install installed\n" + tt.after}
		v := Patch.Judge(patchRequest, c, p, answer(slices.Concat(p.Steps, p.Verify), outputs))
		if v.Outcome != tt.want || strings.Contains(v.Summary, "Removed the old kernel 6.1-2 from web1") != tt.removed {
			t.Errorf("%+v: %s: %s", tt, v.Outcome, v.Summary)
		}
	}
}
