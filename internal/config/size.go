package config

import "alsbot/internal/config/size"

// Size is a number of bytes. It is written with a unit, such as 1TiB.
type Size = size.Size

// doubtSize warns of a size that has another value in some countries.
func (r *report) doubtSize(path, text string) {
	if doubt := size.Doubt(text); doubt != "" {
		r.doubt(path, "%s", doubt)
	}
}
