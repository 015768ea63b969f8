package ops_test

import (
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/ops/opstest"
)

// What kato says of an import, an upgrade or a patch is free text, too.
func TestSentencesOfReadersAreQuoted(t *testing.T) {
	_, upgrade := kato.ReadUpgrade([]byte(opstest.HostileSentence + "\n"))
	_, imported := kato.ReadImport([]byte(opstest.HostileSentence + "\n"))
	_, version := kato.ReadVersion([]byte("Error: " + opstest.HostileSentence + "\n"))
	plan, _, err := opstest.RunWithKato(t, opstest.Cluster(), "patch install", opstest.UnpatchedKato().With(opstest.Kato{"core$ kato patch status": {Output: strings.Replace(opstest.TwoPatches, "Fix the router", opstest.HostileSentence, 1)}}), opstest.PatchedKato())
	opstest.Must(t, err)
	for _, s := range append(plan.Notes, upgrade.Error(), version.Error(), imported.Error()) {
		if strings.Contains(opstest.Quotations.ReplaceAllString(s, ""), "alsbot has repaired") {
			t.Error(s)
		}
	}
}
