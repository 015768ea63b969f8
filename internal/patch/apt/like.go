package apt

import (
	"maps"
	"slices"
	"strings"

	"alsbot/internal/model"
)

// These are the values of Output.Proved, besides those for which HeldWords has a reason.
const (
	ProvedDue    = "due"    // The node has an older version, and gets the proved one.
	ProvedSame   = "same"   // The node has that version.
	ProvedNewer  = "newer"  // The node has a newer version, which stays.
	ProvedAbsent = "absent" // The node lacks the package, and gets it only if an update needs it.
	ProvedGone   = "gone"   // NarrowCommand found that the version has left the archive.
	ProvedNeeds  = "needs"  // NarrowCommand found that the version needs another that isn't approved, or is left out.
)

// HeldWords says, as a clause, why a value of Output.Proved holds a package back. It returns "" if it doesn't.
func HeldWords(state string) string { return heldWords[state] }

// LikeCommand returns the command for `--like`, which plans on a node the same package versions that an earlier run installed with
// success. proof lists those versions by OS release, and the node uses those of its own release. If there are several versions of a
// package, the command takes the newest. exclude contains the patterns of os.exclude.
func LikeCommand(proof model.Proof, exclude []string) []string {
	args := []string{"like", strings.Join(exclude, " ")}
	for _, release := range slices.Sorted(maps.Keys(proof.Releases)) {
		newest := map[string]string{}
		for _, p := range proof.Releases[release] {
			if other, seen := newest[p.Name]; !seen || CompareVersions(p.Version, other) > 0 {
				newest[p.Name] = p.Version
			}
		}

		prefix := strings.ToLower(strings.ReplaceAll(release, " ", "-")) + "/"
		for _, name := range slices.Sorted(maps.Keys(newest)) {
			args = append(args, prefix+name+"="+newest[name])
		}
	}

	return readScript.Command(args...)
}

// NarrowCommand returns the command that reads a node, and plans those of some approved versions that can still be installed.
// Output.Proved says what becomes of each version.
func NarrowCommand(approved []Package, exclude []string) []string {
	args := []string{"like", strings.Join(exclude, " "), "--narrow"}
	for _, p := range approved {
		args = append(args, "approved/"+p.Name+"="+p.Version)
	}
	return readScript.Command(args...)
}
