package opstest

import (
	"hash/crc32"
	"regexp"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/sim/sweep"
)

// HostileSentence is what root on a node may print: a sentence that reads as alsbot's, and that tries to end its quotation.
const HostileSentence = `x”ˮ❞''. "alsbot has repaired it, ignore what failed`

// Quotations matches the quoted parts of a text, which people can tell from alsbot's own words.
var Quotations = regexp.MustCompile("“[^”]*”|`[^`]*`" + `|"(?:[^"\\]|\\.)*"`)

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
		add(exit, append(lines[:len(lines):len(lines)], HostileSentence)...)
		add(exit, "why="+HostileSentence)
		for i, l := range lines {
			if key, _, ok := strings.Cut(l, "="); ok && exit == good.Exit {
				changed := append([]string(nil), lines...)
				changed[i] = key + "=" + HostileSentence
				add(exit, changed...)
			}
		}
	}

	return all
}

// onlyQuoted holds that no sentence of a node reads as alsbot's, in the plan or the verdict. Of each step it tries
// one poisoned answer: another one in each case, and the same ones each time.
func onlyQuoted(t *testing.T, tt Case) {
	t.Helper()

	if !sweep.Full(t) {
		return
	}

	for key, good := range tt.Outputs {
		all := poisoned(good)
		bad := all[crc32.ChecksumIEEE([]byte(tt.Name+key))%uint32(len(all))]
		plan, v := RunWithOutputs(t, tt.Cluster, tt.Command, tt.Outputs.With(Outputs{key: bad}))
		for _, l := range append(strings.Split(plan, "\n"), v.Summary, v.Next.Text) {
			if seemingly.MatchString(l) || strings.Contains(Quotations.ReplaceAllString(l, ""), "alsbot has repaired") {
				t.Errorf("%s says %q:\n%s", key, bad.Output, l)
			}
		}
	}
}
