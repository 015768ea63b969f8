package grammar

import (
	"slices"
	"strings"
	"unicode"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// refuseUnknown returns the refusal for words that name no operation, with the most helpful advice that it can find.
func (p *parser) refuseUnknown(words []word) error {
	if len(words) == 0 {
		return model.Refuse(model.Advise("Type %s.", model.Typed("help")), "the command is empty")
	}

	// In kato, these commands are `data export` and `data import`.
	isKatoData := len(words) > 1 && words[0].text == "data" && isAmong(words[1].text, "export import")
	if isKatoData {
		words = words[1:]
	}

	first := words[0].text
	if strings.HasPrefix(first, "-") {
		return model.Refuse(model.Advise("Start with a command, e.g. status %s.", first), "a command can't begin with the flag %s", first)
	}
	if err := model.CheckMention(first); err != nil {
		return err
	}

	for _, r := range first {
		if r > unicode.MaxASCII {
			return model.Refuse(model.Advise("Type it again by hand."), "%q isn't a command: it contains %s", first, prose.DescribeRune(r))
		}
	}

	if changelog.IsMistypedCVE(first) {
		return model.Refuse(model.HowToTypeACVE, "%q is a malformed CVE ID", first)
	}

	// A guess from the meaning comes first, because the nearest spelling would mislead: `os revert` doesn't mean `os reboot`.
	// On ALS, that applies only to commands about the operating system.
	if p.catalogue.IsForHosts() || isAmong(strings.ToLower(first), "os apt apt-get cve") {
		if guess, found := p.guess(words, Surroundings{}); found {
			return guess.asRefusal(firstTwo(words))
		}
	}

	return p.refuseWithSimilar(words)
}

// refuseWithSimilar refuses words that name no operation, and suggests the operations with a similar name or with the same first word.
// words must not be empty.
func (p *parser) refuseWithSimilar(words []word) error {
	first := words[0].text
	var family []string // the operations that begin with the first word
	for _, op := range p.catalogue {
		if verb, _, _ := strings.Cut(op.Name, " "); strings.EqualFold(verb, first) {
			family = append(family, op.Name)
		}
	}

	if len(family) > 0 && len(words) == 1 {
		return model.Refuse(p.corrections("Type one of: %s.", family, words), "%q needs a second word", first)
	}

	typed := firstTwo(words)
	meant := meantCommands(p.catalogue, typed)
	if meant == nil && len(family) > 0 {
		return model.Refuse(p.corrections("Type one of: %s.", family, words), "there is no command %q", typed)
	}

	// If both words together resemble nothing, try each word alone.
	second := ""
	if len(words) > 1 {
		second = words[1].text
	}
	if meant == nil {
		meant = meantCommands(p.catalogue, first)
	}
	if meant == nil {
		meant = meantCommands(p.catalogue, second)
	}

	if meant == nil {
		return model.Refuse(model.Advise("To see all commands, type %s.", model.Typed("help")), "there is no command %q", typed)
	}
	return model.Refuse(p.corrections("Did you mean %s?", meant, words), "there is no command %q", typed)
}

// firstTwo returns the first two of some words, or the only one.
func firstTwo(words []word) string {
	if len(words) == 1 {
		return words[0].text
	}
	return words[0].text + " " + words[1].text
}

// corrections returns advice such as "Did you mean `patch install`?" for a mistyped command. names contains the operations that the typed
// words may mean, and their commands go into the %s of format.
//
// Each command gets a button, which never does more than what was typed: it keeps `plan`, the arguments, the flags and the cluster.
// A change that can't keep them is listed without a button.
func (p *parser) corrections(format string, names []string, words []word) model.Advice {
	var shown, offered []model.Typed
	for _, name := range names {
		op, _ := p.catalogue.Find(name)
		req := model.Request{Operation: name, Cluster: p.req.Cluster, Dry: p.req.Dry && !op.Builtin}
		corrected := parser{catalogue: p.catalogue, req: req}
		err := corrected.readArgsAndFlags(op, withoutName(op, words))

		switch {
		case err == nil || lacksArgument(err): // A command that only lacks an argument is still offered, because a form can ask for it.
			req = corrected.req
		case op.Builtin || op.Effect(req) != model.Read: // The bare command may do more: `unfreeze` alone applies to all clusters.
			shown = append(shown, model.Typed(name))
			continue
		}

		shown = append(shown, model.Typed(req.Command()))
		offered = append(offered, model.Typed(req.Command()))
	}

	return model.Advise(format, shown).WithOffers(offered...)
}

// withoutName returns the typed words without the operation's name, which may be misspelled or replaced by a synonym.
// For `patch install`, the words `pathc install --node X` leave `--node X`. Only the first two words can stand for the name.
func withoutName(op model.Operation, words []word) (rest []word) {
	nameWords := strings.Fields(op.Name)
	bothHaveTwoWords := len(nameWords) > 1 && len(words) > 1
	if bothHaveTwoWords && prose.Nearest(firstTwo(words), []string{op.Name}) != nil {
		return words[2:]
	}

	for i, w := range words {
		text := strings.ToLower(w.text)
		if i > 1 || strings.HasPrefix(text, "-") {
			rest = append(rest, w)
			continue
		}

		// Each word of the name is matched only once.
		if near := prose.Nearest(text, nameWords); near != nil {
			nameWords = slices.DeleteFunc(nameWords, func(name string) bool { return name == near[0] })
			continue
		}

		// The first word may also be a synonym from Operation.Also, or a misspelling of the whole name.
		standsForName := slices.Contains(strings.Fields(op.Also), text) || prose.Nearest(text, []string{op.Name}) != nil
		if i > 0 || !standsForName {
			rest = append(rest, w)
		}
	}

	return rest
}

// meantCommands returns the names of the operations that a person may mean by the typed words. The first word may be a synonym from
// Operation.Also, such as "health" for `status`, or two words may be swapped, as in "install patch". If no operation fits like that,
// it returns the names with the nearest spelling.
func meantCommands(c model.Catalogue, typed string) []string {
	words := strings.Fields(strings.ToLower(typed))
	var names, meant []string
	for _, op := range c {
		names = append(names, op.Name)

		isSwapped := len(words) > 1 && slices.Equal(strings.Fields(op.Name), []string{words[1], words[0]})
		isSynonym := len(words) > 0 && slices.Contains(strings.Fields(op.Also), words[0])
		if isSwapped || isSynonym {
			meant = append(meant, op.Name)
		}
	}

	if meant == nil {
		return prose.Nearest(typed, names)
	}
	return meant
}

// suggestHelp offers help on the commands that the typed words may mean. The advice is empty if there are none.
func suggestHelp(c model.Catalogue, typed string) model.Advice {
	var commands []model.Typed
	for _, name := range meantCommands(c, typed) {
		commands = append(commands, model.Typed("help "+name))
	}
	if commands == nil {
		return model.Advice{}
	}
	return model.Offer("Did you mean %s?", commands...)
}
