package config

import (
	"regexp"

	"alsbot/config/internal/source"
)

func form(expr string) func() *regexp.Regexp { return source.Form(expr) }
