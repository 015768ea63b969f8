package als

import (
	"errors"
	"slices"
	"strings"
)

// unknown refuses words that no operation's name begins with.
func (p *parser) unknown(words []word) error {
	if len(words) == 0 {
		return refuse(Advise("Type %s.", Typed("help")), "the command is empty")
	}
	first := words[0].text
	if strings.HasPrefix(first, "-") {
		return refuse(Advise("Start with a command, e.g. status %s.", first), "a command can't begin with the flag %s", first)
	}
	if err := checkMention(first); err != nil {
		return err
	}
	for _, r := range first {
		if r > 127 {
			return refuse(Advise("Type it again by hand."), "%q isn't a command: it contains %s", first, describeRune(r))
		}
	}
	var family []string
	for _, op := range p.catalogue {
		if verb, _, _ := strings.Cut(op.Name, " "); strings.EqualFold(verb, first) {
			family = append(family, op.Name)
		}
	}
	if len(family) > 0 && len(words) == 1 {
		return refuse(p.corrections("Type one of: %s.", family, words), "%q needs a second word", first)
	}
	typed, second := first, ""
	if len(words) > 1 {
		typed, second = first+" "+words[1].text, words[1].text
	}
	meant := p.catalogue.meant(typed)
	if meant == nil && len(family) > 0 {
		return refuse(p.corrections("Type one of: %s.", family, words), "there is no command %q", typed)
	}
	for _, one := range []string{first, second} {
		if meant == nil {
			meant = p.catalogue.meant(one)
		}
	}
	if meant == nil {
		return refuse(Advise("To see all commands, type %s.", Typed("help")), "there is no command %q", typed)
	}
	return refuse(p.corrections("Did you mean %s?", meant, words), "there is no command %q", typed)
}

// corrections advises the operations that the words may mean. A button never does more than what was typed: its
// command keeps `plan`, the arguments, the flags and the cluster. A change that can't keep them gets no button.
func (p *parser) corrections(sentence string, names []string, words []word) Advice {
	var shown, offered []Typed
	for _, name := range names {
		op, _ := p.catalogue.Find(name)
		req := Request{Operation: name, Cluster: p.req.Cluster, Dry: p.req.Dry && !op.Builtin}
		whole := parser{catalogue: p.catalogue, req: req}
		err := whole.rest(op, withoutName(op, words))
		if no, ok := errors.AsType[*Refusal](err); err == nil || ok && no.Lacks {
			req = whole.req
		} else if op.Builtin || op.Effect(req) != Read { // `unfreeze` alone applies to all clusters
			shown = append(shown, Typed(name))
			continue
		}
		shown, offered = append(shown, Typed(Command(req))), append(offered, Typed(Command(req)))
	}
	return Advise(sentence, shown).offering(offered...)
}

// withoutName returns the words without those of the first two that stand for an operation's name, as a misspelling
// or as another word for it.
func withoutName(op Operation, words []word) (rest []word) {
	own := strings.Fields(op.Name)
	if len(own) > 1 && len(words) > 1 && nearest(words[0].text+" "+words[1].text, []string{op.Name}) != nil {
		return words[2:]
	}
	for i, w := range words {
		text := strings.ToLower(w.text)
		near := nearest(text, own)
		switch {
		case i > 1 || strings.HasPrefix(text, "-"):
			rest = append(rest, w)
		case near != nil:
			own = slices.DeleteFunc(own, func(name string) bool { return name == near[0] })
		case i == 0 && (slices.Contains(strings.Fields(op.Also), text) || nearest(text, []string{op.Name}) != nil):
		default:
			rest = append(rest, w)
		}
	}
	return rest
}
