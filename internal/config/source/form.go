package source

import (
	"regexp"
	"sync"
)

// Form returns a regular expression that is compiled at its first use: a program
// that reads no config pays nothing for it.
func Form(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}
