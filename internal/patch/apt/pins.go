package apt

import (
	"regexp"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/nodescript"
)

// This file keeps other installers away from the versions that alsbot holds back.

var pinScript = nodescript.Load("apt/pin.sh")

// Hold is a version that is held back. Old is the last good version, if that is known.
type Hold struct {
	Package
	Source string
}

// PinCommand returns the command that updates alsbot's file of apt pins, so that apt refuses exactly these versions. That keeps other
// installers, such as unattended-upgrades, away from them. With onlyAdds, it removes no pin.
func PinCommand(holds []Hold, onlyAdds bool) []string {
	args := []string{"follow"}
	if onlyAdds {
		args[0] = "add"
	}
	for _, h := range holds {
		args = append(args, strings.Join([]string{h.Name, h.Old, h.Version, h.Source}, "="))
	}
	return pinScript.Command(args...)
}

// PinFacts is what a script printed about alsbot's pins. Each version is written "NAME VERSION".
type PinFacts struct {
	Versions []string
	// Stamp changes with the node's packages and pins, and when unattended-upgrades is switched on or off.
	// It is "" on a node that has neither that program nor a pin of alsbot's.
	Stamp string
	// Has and Leak are those of machine.Pinning. Only PinCommand reports them.
	Has  []string
	Leak machine.Leak
}

var (
	pinLine = regexp.MustCompile(`^` + namePattern + `=` + versionPattern + `$`)
	// A file's name becomes part of a command that people paste.
	rivalLine = regexp.MustCompile(`^/etc/apt/preferences(\.d/[\w.:-]{1,200})?$`)
	stampLine = regexp.MustCompile(`^[0-9 ]{1,40}$`)
)

// take reads a line that a script printed about alsbot's apt pins, such as "pinned nginx=1.2", split into its first word and the rest.
// It ignores all other lines, and malformed ones.
func (f *PinFacts) take(word, rest string) {
	addTo := func(list *[]string) {
		if pinLine.MatchString(rest) {
			*list = append(*list, strings.Replace(rest, "=", " ", 1))
		}
	}

	switch {
	case word == "pinned":
		addTo(&f.Versions)
	case word == "has":
		addTo(&f.Has)
	// apt would install the version despite the pin.
	case word == "beaten":
		addTo(&f.Leak.Versions)
	case word == "unwritten":
		f.Leak.Unwritten = true
	case word == "unchecked":
		f.Leak.Unchecked = true
	// This file has another pin, which wins over alsbot's.
	case word == "rival" && rivalLine.MatchString(rest):
		f.Leak.Rival = rest
	case word == "pin-stamp" && stampLine.MatchString(rest):
		f.Stamp = rest
	}
}
