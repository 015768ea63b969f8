package apt_test

import (
	"slices"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
)

func printed(output string) model.Result {
	return model.Result{Key: "script", Output: []byte(output)}
}

func TestEveryShapeOfAPlanIsRead(t *testing.T) {
	r := apt.Read(printed(`Welcome to this server
apt:plan Inst alpha [1:2.0~rc1-1] (1:2.0-1+deb12u1 Debian:12.5/stable, Debian-Security:12/stable-security [amd64]) []
apt:plan Inst libbeta++6:i386 [1] (2 Some Vendor (stable):1/main [i386]) [libbeta++6:amd64 ]
apt:plan Inst gamma (3 mirror.example [all])
apt:end
`))
	want := []apt.Package{{Name: "alpha", Old: "1:2.0~rc1-1", Version: "1:2.0-1+deb12u1"}, {Name: "gamma", Version: "3", New: true},
		{Name: "libbeta++6:i386", Old: "1", Version: "2"}}
	if !slices.Equal(r.Plan, want) || len(r.Problems) > 0 {
		t.Errorf("got %+v", r)
	}
	for i := range want {
		want[i].Old = ""
	}
	if got := apt.PackagesOf(apt.InstallCommand(apt.Install, r.Plan)); !slices.Equal(got, want) {
		t.Errorf("the command has %+v", got)
	}
}

func TestAnAnswerThatIsNotWholeIsAProblem(t *testing.T) {
	for name, result := range map[string]model.Result{
		"no result":           {},
		"no output":           printed(""),
		"no end":              printed("apt:described\napt:listed\n"),
		"a failure":           {Key: "script", Exit: 137, Output: []byte("apt:end\n")},
		"a lost beginning":    {Key: "script", Cut: true, Output: []byte("apt:listed\napt:end\n")},
		"a flag for a name":   printed("apt:plan Inst --allow-downgrades (1 x [all])\napt:end\n"),
		"a command in a word": printed("apt:plan Inst a (1;reboot x [all])\napt:end\n"),
		"an unknown reason":   printed("apt:update a 1 2 security whim\napt:end\n"),
	} {
		if r := apt.Read(result); len(r.Problems) == 0 || r.Reboot != model.RebootUnknown {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestAReleaseEndsWithItsSecurityUpdates(t *testing.T) {
	for release, end := range map[apt.Release]string{
		{ID: "ubuntu", Version: "22.04"}:                 "2027-06-01",
		{ID: "ubuntu", Version: "24.10"}:                 "2025-07-11",
		{ID: "ubuntu", Version: "25.04"}:                 "2026-01-16",
		{ID: "ubuntu", Version: "20.04", Extended: true}: "2030-04-24",
		{ID: "debian", Version: "10"}:                    "2024-07-01",
		{ID: "debian", Version: "11"}:                    "2026-09-01",
		{ID: "debian", Version: "12"}:                    "2028-07-01",
	} {
		at, err := time.Parse(time.DateOnly, end)
		if err != nil || !release.Ended(at) || release.Ended(at.Add(-time.Hour)) {
			t.Errorf("%s doesn't end on %s", release, end)
		}
	}
}
