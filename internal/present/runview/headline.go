package runview

import (
	"slices"

	"alsbot/internal/model"
)

// HeadlineIcon returns the icon for the first line of an answer such as that of `status`. It is the icon of the worst line, if any line
// is bad or warns, and otherwise the first line's own icon. Work that is already planned has a good icon, so it never causes a warning.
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
