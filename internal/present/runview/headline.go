package runview

import (
	"slices"

	"alsbot/internal/model"
)

// HeadlineIcon returns the icon for a screen's headline: the icon of its worst line, if any line is bad or warns, and otherwise the
// headline's own icon. Planned work has a good row, so it never makes a headline warn.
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
