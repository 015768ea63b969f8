package config

import (
	"regexp"

	"alsbot/internal/config/source"
)

// form returns a regular expression that is compiled at its first use.
func form(expr string) func() *regexp.Regexp { return source.Form(expr) }
