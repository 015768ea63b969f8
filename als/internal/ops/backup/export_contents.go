package backup

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"alsbot/als/internal/archives"
	"alsbot/als/internal/kernel"
	"alsbot/als/kato"
)

// What kato and its node tell of a new archive.

// katosDoubt quotes the line with which an export casts doubt on an archive that can be read, or "".
func katosDoubt(r kernel.Result) string {
	if said := kato.ExportDoubt(r.Output, r.Exit); said != "" {
		return fmt.Sprintf("%s (status %d)", said, r.Exit)
	}
	return ""
}

// readMembers reads the first two parts of the members' paths, which the node
// lists if they are not too many.
func readMembers(seen map[string]string) (members []string) {
	for i := 1; seen["members"] == ""; i++ {
		m, ok := seen["m"+strconv.Itoa(i)]
		if !ok {
			break
		}
		members = append(members, varying.ReplaceAllString(kato.Printable(m, 120), "*"))
	}
	slices.Sort(members)
	return slices.Compact(members)
}

// readServices returns the services whose data an archive has, as far as the names in it tell; nil if the node hasn't looked.
func readServices(seen map[string]string) []string {
	held, listed := seen["holds"]
	if !listed {
		return nil
	}
	return slices.DeleteFunc(strings.Fields(held), func(s string) bool { return !slices.Contains(archives.Services, s) })
}

// varying matches what differs from one export to the next although the
// contents are the same: times, numbers and IDs in names.
var varying = regexp.MustCompile(`[0-9a-fA-F-]*[0-9][0-9a-fA-F-]{6,}`)
