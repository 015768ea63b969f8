package grammar

import (
	"errors"
	"slices"
	"strings"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// unknown refuses words that no operation's name begins with.
func (p *parser) unknown(words []word) error {
	if len(words) == 0 {
		return model.Refuse(model.Advise("Type %s.", model.Typed("help")), "the command is empty")
	}
	if len(words) > 1 && words[0].text == "data" && isAmong(words[1].text, "export import") { // kato has both below `data`.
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
		if r > 127 {
			return model.Refuse(model.Advise("Type it again by hand."), "%q isn't a command: it contains %s", first, prose.DescribeRune(r))
		}
	}

	if changelog.IsMistypedCVE(first) {
		return model.Refuse(model.HowToTypeACVE, "%q is a malformed CVE ID", first)
	}

	// The nearest spelling would mislead: `os revert` is no `os reboot`.
	if g, found := p.guess(words, Surroundings{}); found && (p.catalogue.IsForHosts() || isAmong(strings.ToLower(first), "os apt apt-get cve")) {
		return g.asRefusal(firstTwo(words))
	}

	var family []string
	for _, op := range p.catalogue {
		if verb, _, _ := strings.Cut(op.Name, " "); strings.EqualFold(verb, first) {
			family = append(family, op.Name)
		}
	}

	if len(family) > 0 && len(words) == 1 {
		return model.Refuse(p.corrections("Type one of: %s.", family, words), "%q needs a second word", first)
	}

	typed := firstTwo(words)
	second := ""
	if len(words) > 1 {
		second = words[1].text
	}

	meant := meantCommands(p.catalogue, typed)
	if meant == nil && len(family) > 0 {
		return model.Refuse(p.corrections("Type one of: %s.", family, words), "there is no command %q", typed)
	}

	for _, one := range []string{first, second} {
		if meant == nil {
			meant = meantCommands(p.catalogue, one)
		}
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

// corrections advises the operations that the words may mean. A button never does more than what was typed: its
// command keeps `plan`, the arguments, the flags and the cluster. A change that can't keep them gets no button.
func (p *parser) corrections(sentence string, names []string, words []word) model.Advice {
	var shown, offered []model.Typed
	for _, name := range names {
		op, _ := p.catalogue.Find(name)
		req := model.Request{Operation: name, Cluster: p.req.Cluster, Dry: p.req.Dry && !op.Builtin}
		whole := parser{catalogue: p.catalogue, req: req}
		err := whole.rest(op, withoutName(op, words))

		// A command that only lacks an argument is still offered, because a form can ask for it.
		if no, ok := errors.AsType[*model.Refusal](err); err == nil || ok && no.Lacks {
			req = whole.req
		} else if op.Builtin || op.Effect(req) != model.Read { // `unfreeze` alone applies to all clusters
			shown = append(shown, model.Typed(name))
			continue
		}

		shown = append(shown, model.Typed(req.Command()))
		offered = append(offered, model.Typed(req.Command()))
	}

	return model.Advise(sentence, shown).WithOffers(offered...)
}

// withoutName returns the words without those of the first two that stand for an operation's name, as a misspelling
// or as another word for it.
func withoutName(op model.Operation, words []word) (rest []word) {
	own := strings.Fields(op.Name)
	if len(own) > 1 && len(words) > 1 && prose.Nearest(words[0].text+" "+words[1].text, []string{op.Name}) != nil {
		return words[2:]
	}

	for i, w := range words {
		text := strings.ToLower(w.text)
		near := prose.Nearest(text, own)
		switch {
		case i > 1 || strings.HasPrefix(text, "-"):
			rest = append(rest, w)
		case near != nil:
			own = slices.DeleteFunc(own, func(name string) bool { return name == near[0] })
		// The first word is a synonym from Operation.Also, or a misspelling of the whole name, so it is dropped.
		case i == 0 && (slices.Contains(strings.Fields(op.Also), text) || prose.Nearest(text, []string{op.Name}) != nil):
		default:
			rest = append(rest, w)
		}
	}

	return rest
}

// meantCommands returns the commands for which people type these words: other words for them, their own
// in another order, or a misspelling.
func meantCommands(c model.Catalogue, typed string) []string {
	words := strings.Fields(strings.ToLower(typed))
	var names, found []string
	for _, op := range c {
		names = append(names, op.Name)
		own := strings.Fields(op.Name)
		turned := len(words) > 1 && len(own) == 2 && own[0] == words[1] && own[1] == words[0]
		if turned || len(words) > 0 && slices.Contains(strings.Fields(op.Also), words[0]) {
			found = append(found, op.Name)
		}
	}

	if found == nil {
		found = prose.Nearest(typed, names)
	}
	return found
}

// suggestHelp offers help on the commands that are meant. The advice is empty if there are none.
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
