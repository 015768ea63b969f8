package runview

import (
	"slices"

	"alsbot/internal/model"
)

// HeadlineIcon returns the icon of a screen's worst line, which the headline gets. It returns "" if no line is bad or warns.
// Planned work has a good row, so it never makes a headline warn.
func HeadlineIcon(screen []model.Line) string {
	for _, icon := range []string{model.IconBad, model.IconWarn} {
		if slices.ContainsFunc(screen, func(l model.Line) bool { return l.Icon == icon }) {
			return icon
		}
	}
	if len(screen) == 0 {
		return ""
	}
	return screen[0].Icon
}
