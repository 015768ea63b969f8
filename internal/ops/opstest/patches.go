package opstest

// NoPatches is the output of `kato patch status` when no patch is missing.
const NoPatches = "No updates available to be installed.\n"

// TwoPatches is the output of `kato patch status` when dea-memory and router-fix are missing.
const TwoPatches = "  2 updates are available for 3.4.2.\n\n" +
	"      dea-memory: Fix the memory report\n          patch id: 1\n          roles affected: dea\n" +
	"          installed on: none\n          to be installed on: 10.0.0.12, 10.0.0.13\n\n" +
	"      router-fix: Fix the router\n          patch id: 2\n          roles affected: router\n" +
	"          installed on: none\n          to be installed on: 10.0.0.10\n"

// TwoPatchesWithoutNodes is TwoPatches in the form that names no nodes.
const TwoPatchesWithoutNodes = "2 updates available to be installed.\n\nKnown updates:\n" +
	"  dea-memory: Fix the memory report\n    severity: required\n    roles affected: dea\n\n" +
	"  router-fix: Fix the router\n    severity: required\n    roles affected: router\n"

// PatchMissingOnOneDEA is the output of `kato patch status` when only 10.0.0.13 lacks dea-memory.
const PatchMissingOnOneDEA = "  1 update is available for 3.4.2.\n\n" +
	"      dea-memory: Fix the memory report\n          patch id: 1\n          roles affected: dea\n" +
	"          installed on: 10.0.0.12\n          to be installed on: 10.0.0.13\n"

// AllPatchesInstalled is the output of `kato patch status --all` when both DEAs have dea-memory.
const AllPatchesInstalled = "  0 updates are available for 3.4.2.\n\n" +
	"      dea-memory: Fix the memory report\n          patch id: 1\n          roles affected: dea\n" +
	"          installed on: 10.0.0.12, 10.0.0.13\n          to be installed on: none\n"

// PatchesJSONCommand is the key of a Kato for listing all patches as JSON.
const PatchesJSONCommand = "core$ kato patch status --all --json --quiet"

// PatchesInstalledJSON is the JSON list of patches when both are installed.
const PatchesInstalledJSON = `[{"id":1,"name":"dea-memory","description":"x","severity":"required","roles":["dea"],` +
	`"installed_on":["10.0.0.12","10.0.0.13"],"to_be_installed_on":[]},
{"id":2,"name":"router-fix","description":"x","severity":"required","roles":["router"],` +
	`"installed_on":["10.0.0.10"],"to_be_installed_on":[]}]`

// PatchesMissingJSON is the JSON list of patches when both are missing.
const PatchesMissingJSON = `[{"id":1,"name":"dea-memory","description":"x","severity":"required","roles":["dea"],` +
	`"installed_on":[],"to_be_installed_on":["10.0.0.12","10.0.0.13"]},
{"id":2,"name":"router-fix","description":"x","severity":"required","roles":["router"],` +
	`"installed_on":[],"to_be_installed_on":["10.0.0.10"]}]`

// MissingOnBothDEAs and MissingOnOneDEA are arguments for PatchesJSON.
const (
	MissingOnBothDEAs = `"installed_on":[],"to_be_installed_on":["10.0.0.12","10.0.0.13"]`
	MissingOnOneDEA   = `"installed_on":["10.0.0.12"],"to_be_installed_on":["10.0.0.13"]`
)

// PatchesJSON returns a JSON list of patches in which router-fix is missing, and dea says where dea-memory is.
func PatchesJSON(dea string) string {
	return `-----> Updating patch manifest
[{"id":1,"name":"dea-memory","description":"x","severity":"required","roles":["dea"],` + dea + `},
{"id":2,"name":"router-fix","description":"x","severity":"required","roles":["router"],` +
		`"installed_on":[],"to_be_installed_on":["10.0.0.10"]}]
`
}

// UnpatchedKato returns a Kato that lacks two patches and can install them.
func UnpatchedKato() Kato {
	return Kato{
		"core$ kato patch status":               {Output: TwoPatches},
		"core$ kato patch status --all":         {Output: TwoPatches},
		PatchesJSONCommand:                      {Output: PatchesMissingJSON},
		HistoryCommand:                          {Output: HistoryBefore},
		"core$ kato status":                     {Output: AllRunning},
		"core$ kato patch install":              {Output: "-----> Installing\n"},
		"core$ kato patch install --no-restart": {Output: "-----> Installing\n"},
		"core$ kato patch install dea-memory":   {Output: "-----> Installing\n"},
	}
}

// PatchedKato returns a Kato that has installed both patches.
func PatchedKato() Kato {
	return Kato{
		"core$ kato patch status":       {Output: NoPatches},
		"core$ kato status":             {Output: AllRunning},
		"core$ kato patch status --all": {Output: AllPatchesInstalled},
		PatchesJSONCommand:              {Output: PatchesInstalledJSON},
		HistoryCommand:                  {Output: HistoryAfter("kato patch install", "succeeded")},
	}
}
