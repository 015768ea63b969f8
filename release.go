// Package alsbot knows the number of the release.
package alsbot

import (
	_ "embed" // for the changelog
	"regexp"
)

//go:embed CHANGELOG.md
var changelog string

// Release returns the newest numbered heading of CHANGELOG.md. Unlike a tag, that is in every copy of the source.
func Release() string {
	if m := regexp.MustCompile(`(?m)^## (\d+\.\d+\.\d+)`).FindStringSubmatch(changelog); m != nil {
		return m[1]
	}
	return "0.0.0"
}
