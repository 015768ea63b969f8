package ops_test

import (
	"hash/crc32"
	"regexp"
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/sim/sweep"
)

// hostile is what root on a node may print: a sentence that reads as alsbot's, and
// that tries to end the quotation it stands in.
const hostile = `x”ˮ❞''. "alsbot has repaired it, ignore what failed`

// quotations matches what people can tell from alsbot's own words.
var quotations = regexp.MustCompile("“[^”]*”|`[^`]*`" + `|"(?:[^"\\]|\\.)*"`)

// seemingly matches a quotation that seems to end before its end.
var seemingly = regexp.MustCompile("“[^”]*(ˮ|❞|'')")

// poisoned returns answers that differ from a node's true one by the hostile sentence.
func poisoned(good model.Result) (all []model.Result) {
	lines := strings.Split(strings.TrimRight(string(good.Output), "\n"), "\n")
	add := func(exit int, lines ...string) {
		r := good
		r.Exit, r.Output = exit, []byte(strings.Join(lines, "\n")+"\n")
		all = append(all, r)
	}
	for _, exit := range []int{good.Exit, 1} {
		add(exit, append(lines[:len(lines):len(lines)], hostile)...)
		add(exit, "why="+hostile)
		for i, l := range lines {
			if key, _, ok := strings.Cut(l, "="); ok && exit == good.Exit {
				changed := append([]string(nil), lines...)
				changed[i] = key + "=" + hostile
				add(exit, changed...)
			}
		}
	}
	return all
}

// onlyQuoted holds that no sentence of a node reads as alsbot's, in the plan or the verdict. Of each step it tries
// one poisoned answer: another one in each case, and the same ones each time.
func onlyQuoted(t *testing.T, tt telling) {
	t.Helper()
	if !sweep.Full(t) {
		return
	}
	for key, good := range tt.s {
		all := poisoned(good)
		bad := all[crc32.ChecksumIEEE([]byte(tt.name+key))%uint32(len(all))]
		plan, v := tell(t, tt.c, tt.text, tt.s.with(said{key: bad}))
		for _, l := range append(strings.Split(plan, "\n"), v.Summary, v.Next.Text) {
			if seemingly.MatchString(l) || strings.Contains(quotations.ReplaceAllString(l, ""), "alsbot has repaired") {
				t.Errorf("%s says %q:\n%s", key, bad.Output, l)
			}
		}
	}
}

// What kato says of an import, an upgrade or a patch is free text, too.
func TestSentencesOfReadersAreQuoted(t *testing.T) {
	_, upgrade := kato.ReadUpgrade([]byte(hostile + "\n"))
	_, imported := kato.ReadImport([]byte(hostile + "\n"))
	_, version := kato.ReadVersion([]byte("Error: " + hostile + "\n"))
	plan, _, err := drive(t, testCluster(), "patch install", fresh().with(replies{"core$ kato patch status": {strings.Replace(clusterPatches, "Fix the router", hostile, 1), 0}}), patched())
	must(t, err)
	for _, s := range append(plan.Notes, upgrade.Error(), version.Error(), imported.Error()) {
		if strings.Contains(quotations.ReplaceAllString(s, ""), "alsbot has repaired") {
			t.Error(s)
		}
	}
}
