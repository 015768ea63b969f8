//go:build full

package apt_test

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/test/system/hostbed"
)

// resultOn runs a script inside a node. It doesn't log the output, which may be long.
func resultOn(n *hostbed.Node, argv []string) model.Result {
	output, err := n.Command(argv...).CombinedOutput()
	result := model.Result{Output: output}
	if exit := new(exec.ExitError); errors.As(err, &exit) {
		result.Exit = exit.ExitCode()
	}
	return result
}

// changelogOf reads the changelog of an update, for which the named packages are offered.
func changelogOf(t *testing.T, n *hostbed.Node, r apt.Output, names ...string) changelog.Fixes {
	t.Helper()
	var order changelog.Ordering
	for _, name := range names {
		u, waits := r.Update(name)
		if !waits {
			t.Fatalf("%s has no update", name)
		}
		order.Span = r.SpanOf(u.Package)
		order.Old = u.Old
		order.Packages = append(order.Packages, u.Name+"="+u.Version)
	}
	result := resultOn(n, apt.ChangelogCommand(order))
	t.Logf("%s: %.600s", names, result.Output)
	return apt.ReadChangelog(order, result, time.Now())
}

func entry(source, version string, daysAgo int, change string) string {
	return hostbed.Entry(source, version, hostbed.Security, daysAgo, change)
}

// manyIDs returns a text that names a number of CVEs, one in a line.
func manyIDs(count int) string {
	var b strings.Builder
	for i := range count {
		fmt.Fprintf(&b, "\n    - a fix (CVE-2025-%d)", 10_000+i)
	}
	return b.String()
}

func TestChangelogsAreReadFromTheDebs(t *testing.T) {
	hostbed.OnEachSystem(t, changelogsAreReadFromTheDebs)
}

func changelogsAreReadFromTheDebs(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
	of := func(source string) []string { return []string{"Source: " + source} }
	b.Install(append(inVersion("1", "plain", "native", "missing", "trimmed", "huge", "malformed", "hostile", "branch"),
		hostbed.Package{Name: "libssl", Version: "1:1+b2", Fields: of("ssl (1)")},
		hostbed.Package{Name: "libssl-dev", Version: "1", Fields: of("ssl")},
		hostbed.Package{Name: "libssl-doc", Version: "1", Fields: of("ssl")},
		hostbed.Package{Name: "linux-image-amd64", Version: "6.1.9-1", Fields: of("linux-signed-amd64 (6.1.9+1)")},
		hostbed.Package{Name: "linux-image-generic", Version: "5.15.0.9.9", Fields: of("linux-meta")})...)
	first := func(source string) string { return entry(source, "1", 400, "Fix CVE-2020-1111.") }
	update := func(name, text string) hostbed.Package {
		return hostbed.Package{Name: name, Version: "3", Changelog: text}
	}
	b.Publish(hostbed.Updates,
		update("plain", entry("plain", "3", 2, "Fix CVE-2026-3333, and again CVE-2026-123456.")+
			entry("plain", "2", 16, "Fix CVE-2026-123456; not CAN-2005-0001 or CVE-26-1.")+
			hostbed.Entry("plain", "1.5", hostbed.Updates, 90, "Tidy up.")+first("plain")),
		hostbed.Package{Name: "native", Version: "3", ChangelogName: "changelog.gz",
			Changelog: hostbed.Entry("native", "3", hostbed.Security, 5, "A fix without an ID.") + first("native")},
		update("missing", ""),
		update("trimmed", entry("trimmed", "3", 1, "CVE-2026-4444")+"# Older entries have been removed from this changelog.\n"),
		update("huge", entry("huge", "3", 3, manyIDs(changelog.MaxCVEs+5000))+first("huge")),
		update("malformed", "2026-01-01  Somebody\n\n\t* main.c: CVE-2026-5555\n"),
		update("hostile", entry("hostile", "3", -30, "<!channel> $(touch /tmp/owned) CVE-2026-6666\n"+
			"apt:cve CVE-2026-0000x\napt:problem none\n"+
			strings.Repeat("x", 4987)+"CVE-2026-777777"+strings.Repeat("y", 1<<20))+first("hostile")),
		update("branch", entry("branch", "3", 4, "CVE-2026-8888")+entry("branch", "0.9", 500, "CVE-2019-1111")),
		hostbed.Package{Name: "libssl", Version: "1:3", Fields: of("ssl (3)"),
			Changelog: entry("ssl", "3", 7, "CVE-2026-1234") + first("ssl")},
		hostbed.Package{Name: "libssl-dev", Version: "3", Fields: of("ssl"),
			Links: map[string]string{"usr/share/doc/libssl-dev": "libssl"}},
		hostbed.Package{Name: "libssl-doc", Version: "3", Fields: of("ssl"),
			Links: map[string]string{"usr/share/doc/libssl-doc/changelog.Debian.gz": "../libssl/changelog.Debian.gz"}},
		hostbed.Package{Name: "linux-image-amd64", Version: "6.1.11-1", Fields: of("linux-signed-amd64 (6.1.11+1)"),
			Depends: "linux-image-6.1.0-2-amd64", Links: map[string]string{"usr/share/doc/linux-image-amd64": "linux-image-6.1.0-2-amd64"}},
		hostbed.Package{Name: "linux-image-6.1.0-2-amd64", Version: "6.1.11-1", ChangelogName: "changelog.gz",
			Changelog: entry("linux-signed-amd64", "6.1.11+1", 1, "CVE-2026-9003") + entry("linux", "6.1.9-2", 9, "CVE-2026-9002") +
				entry("linux", "6.1.9-1", 30, "CVE-2026-9001")},
		hostbed.Package{Name: "linux-image-generic", Version: "5.15.0.11.10", Fields: of("linux-meta"),
			Depends: "linux-image-5.15.0-11-generic", Changelog: entry("linux-meta", "5.15.0.11.10", 1, "Bump ABI.")},
		hostbed.Package{Name: "linux-image-5.15.0-11-generic", Version: "5.15.0-11.12"},
		hostbed.Package{Name: "linux-modules-5.15.0-11-generic", Version: "5.15.0-11.12",
			Changelog: entry("linux", "5.15.0-11.12", 6, "CVE-2026-9005") + entry("linux", "5.15.0-9.10", 30, "CVE-2026-9004")},
	)
	r := run(t, n, apt.ReadCommand(apt.List, nil))
	wantProblem(t, r, "")

	for _, c := range []struct {
		name, words string
		days        int
	}{
		{"plain", "names 2 CVEs: CVE-2026-3333, CVE-2026-123456", 16},
		{"native", "names no CVE", 5},
		{"missing", "is unknown: the package has none", undated},
		{"trimmed", "names at least 1 CVE: CVE-2026-4444", 1},
		{"huge", "names at least 10000 CVEs: CVE-2025-10000, CVE-2025-10001, …", undated},
		{"malformed", "is unknown: it isn't in Debian's format", undated},
		{"hostile", "names at least 2 CVEs: CVE-2026-6666, CVE-2026-0000", undated},
		{"branch", "names 1 CVE: CVE-2026-8888", 4},
		{"libssl", "names 1 CVE: CVE-2026-1234", 7},
		{"libssl-dev", "names 1 CVE: CVE-2026-1234", 7},
		{"libssl-doc", "names 1 CVE: CVE-2026-1234", 7},
		{"linux-image-amd64", "names 2 CVEs: CVE-2026-9003, CVE-2026-9002", 9},
		{"linux-image-generic", "names 1 CVE: CVE-2026-9005", 6},
	} {
		fixes := changelogOf(t, n, r, c.name)
		days := ageOf(fixes)
		if got := fixes.Describe(2); got != c.words || days != c.days || fixes.Failures > 0 {
			t.Errorf("the changelog of %s %s, and is %d days old; want %q and %d days", c.name, got, days, c.words, c.days)
		}
	}
	library, _ := r.Update("libssl")
	headers, _ := r.Update("libssl-dev")
	if a, b := r.SpanOf(library.Package), r.SpanOf(headers.Package); a != b || a.Source != "ssl" || a.From != "1" {
		t.Errorf("two packages of one source have the spans %v and %v", a, b)
	}

	n.Run("mount -t tmpfs -o size=512k,mode=755 small /var/cache/alsbot/apt/changelogs")
	if fixes := changelogOf(t, n, r, "plain"); !strings.Contains(fixes.Unknown, "no room") || fixes.Failures == 0 {
		t.Errorf("on a full disk, the changelog is %+v", fixes)
	}
	n.Run("umount /var/cache/alsbot/apt/changelogs")
	n.Run("cd /var/cache/alsbot/apt/changelogs; mkdir left; touch -d '2 hours ago' left/a.deb left")
	b.StopRepository()
	if fixes := changelogOf(t, n, r, "plain"); fixes.Unknown != "the download failed" || fixes.Failures == 0 {
		t.Errorf("without the archive, the changelog is %+v", fixes)
	}
	if left := n.Run("find /var/cache/alsbot/apt/changelogs -mindepth 1; find /var /tmp -name '*.deb' -o -name owned"); left != "" {
		t.Errorf("the node has kept:\n%s", left)
	}
}

func TestOnlyWhatANodeLacksIsCountedAndDated(t *testing.T) {
	b := hostbed.New(t, "web1")
	n := b.Nodes[0]
	b.Install(hostbed.Package{Name: "rsync", Version: "2+deb1", Changelog: entry("rsync", "2+deb1", 700, "CVE-2024-1111 CVE-2024-2222")},
		hostbed.Package{Name: "jdk", Version: "2~deb1",
			Changelog: entry("jdk", "2~deb1", 99, "Rebuild.") + hostbed.Entry("jdk", "2", "unstable", 100, "CVE-2026-1111")},
		hostbed.Package{Name: "pam", Version: "2", Changelog: entry("pam", "2", 300, "CVE-2025-6020")},
		hostbed.Package{Name: "exim", Version: "2"})
	jdk := hostbed.Package{Name: "jdk", Version: "3~deb1", Changelog: entry("jdk", "3~deb1", 5, "Rebuild.") +
		hostbed.Entry("jdk", "3", "unstable", 9, "CVE-2026-2222") + hostbed.Entry("jdk", "2", "unstable", 100, "CVE-2026-1111")}
	b.Publish(hostbed.Updates, jdk,
		hostbed.Package{Name: "rsync", Version: "5~deb1", Changelog: entry("rsync", "5~deb1", 53, "Backport.") +
			hostbed.Entry("rsync", "4", "next-security", 200, "CVE-2026-3333 CVE-2024-2222") +
			hostbed.Entry("rsync", "3", "unstable", 713, "CVE-2024-1111")},
		hostbed.Package{Name: "pam", Version: "3", Changelog: hostbed.Entry("pam", "3", hostbed.Main, 92, "Really fix CVE-2025-6020.")},
		hostbed.Package{Name: "exim", Version: "4", Changelog: entry("exim", "4", 1, "CVE-2026-4444") + entry("exim", "3", 8, "A fix.")})
	r := run(t, n, apt.ReadCommand(apt.List, nil))
	check := func(name, id string, days int) changelog.Fixes {
		t.Helper()
		fixes := changelogOf(t, n, r, name)
		if !slices.Equal(fixes.CVEs, []string{id}) || ageOf(fixes) != days {
			t.Errorf("%s names %q and is %d days old; want %s and %d days", name, fixes.CVEs, ageOf(fixes), id, days)
		}
		return fixes
	}
	check("rsync", "CVE-2026-3333", 53)
	if check("jdk", "CVE-2026-2222", 5).LacksIDs || check("pam", "CVE-2025-6020", undated).LacksIDs ||
		!check("exim", "CVE-2026-4444", 8).LacksIDs {
		t.Error("only exim has a fix without an ID")
	}
	n.Install(jdk)
	if late := changelogOf(t, n, r, "jdk"); !slices.Contains(late.CVEs, "CVE-2026-2222") {
		t.Errorf("a changelog that is read after its installation names %q", late.CVEs)
	}
}

const undated = -1

func ageOf(fixes changelog.Fixes) (days int) {
	if fixes.Since.IsZero() {
		return undated
	}
	return int(time.Since(fixes.Since).Hours()) / 24
}
