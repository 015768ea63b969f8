package jobs_test

import (
	"crypto/ed25519"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/jobs/clusteridentity"
)

// clustersOf reads words of the form NAME=HOST/KEY<FORMERLY. Without a KEY, known_hosts has none for the host.
func clustersOf(t *testing.T, words string) (all []config.Cluster) {
	t.Helper()
	for word := range strings.FieldsSeq(words) {
		word, formerly, _ := strings.Cut(word, "<")
		word, seed, _ := strings.Cut(word, "/")
		name, host, _ := strings.Cut(word, "=")
		c := config.Cluster{Name: name, Formerly: formerly, Core: host + ":22", KnownHosts: filepath.Join(t.TempDir(), "known_hosts")}
		if all = append(all, c); seed == "" {
			continue
		}
		key, err := ssh.NewPublicKey(ed25519.NewKeyFromSeed(fmt.Appendf(nil, "%32s", seed)).Public())
		if err == nil {
			err = os.WriteFile(c.KnownHosts, []byte(knownhosts.Line([]string{c.Core}, key)+"\n"), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return all
}

func TestRecordsStayWithTheirCluster(t *testing.T) {
	const two, clones = "a=one/1 b=two/2", "a=one/1 b=two/1"
	for _, tt := range []struct{ name, before, now, moves, problem string }{
		{"nothing has changed", two, two, "", ""},
		{"a new address", two, "a=three/1 b=two/2", "", ""},
		{"a new address whose key is unknown", two, "a=three b=two/2", "", ""},
		{"a new address beside a clone", clones, "a=three b=two/1", "", ""},
		{"a core that was set up again", two, "a=one/3 b=two/2", "", ""},
		{"swapped addresses", two, "a=two/1 b=one/2", "", ""},
		{"a new cluster at a former address", "a=one/1", "a=two/1 b=one/2", "", ""},
		{"two names for one core", "a=one/1 b=one/1", "a=one/1 b=one/1", "", ""},
		{"swapped names", two, "b=one/1 a=two/2", "", "set `formerly: a` below `name: b`"},
		{"swapped names of clones", clones, "b=one/1 a=two/1", "", "set `formerly: b` below `name: a`"},
		{"swapped names and new addresses", two, "b=three/1 a=four/2", "", "set `formerly: a` below `name: b`"},
		{"half a swap", two, "b=one/1<a a=two/2", "a:b", "set `formerly: b` below `name: a`"},
		{"a swap", two, "b=one/1<a a=two/2<b", "a:b b:a", ""},
		{"a swap of clones", clones, "b=one/1<a a=two/1<b", "a:b b:a", ""},
		{"after a swap", two, "a=one/1<b b=two/2<a", "", ""},
		{"a new address after a swap", two, "a=three<b b=two/2<a", "", ""},
		{"a new address after a swap of clones", clones, "a=three<b b=two/1<a", "", ""},
		{"a swap that nothing shows", two, "b=three<a a=four<b", "", "can't tell whose records are whose"},
		{"a new cluster takes the name", "a=one/1", "old=one/1 a=two/2", "", "set `formerly: a` below `name: old`"},
		{"it takes a name that stayed behind", "a=one/1 old=one/1", "old=one/1 a=two", "", "set `formerly: a` below `name: old`"},
		{"it takes the name with formerly", "a=one/1", "old=one/1<a a=two/2", "a:old", ""},
		{"it takes the name later", "old=one/1", "old=one/1<a a=two/2", "", ""},
		{"a chain", two, "old=one/1<a a=two/2<b", "a:old b:a", ""},
		{"formerly on the wrong clusters", two, "x=one/1<b y=two/2<a", "a:y b:x", "below `name: x`, and not below `name: y`"},
		{"formerly names a cluster that stays", "a=one/1", "a=one/1 b=two/2<a", "", "a is still the name of the same cluster"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			cores := map[string][]string{}
			for _, c := range clustersOf(t, tt.before) {
				cores[c.Name] = append([]string{c.Core}, executor.OwnKeys(executor.Target{Addr: c.Core, KnownHosts: c.KnownHosts})...)
			}
			moves, problems := clusteridentity.Renames(&config.Config{Clusters: clustersOf(t, tt.now)}, cores)
			if got := fmt.Sprint(moves); got != "map["+tt.moves+"]" {
				t.Errorf("the moves are %s, want %s", got, tt.moves)
			}
			if (tt.problem == "") != (len(problems) == 0) || !strings.Contains(fmt.Sprint(problems), tt.problem) {
				t.Errorf("the problems are %v, want %q", problems, tt.problem)
			}
		})
	}
}
