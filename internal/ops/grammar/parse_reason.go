package grammar

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/model"
)

// A reason without quotation marks is one word, and the words after it are arguments. A person who forgot the
// quotation marks meant them as part of the reason. This file calls them loose words.

// looseWords returns the words that follow a reason without quotation marks, up to the next flag or quoted word.
func looseWords(after []word) (loose []string) {
	for _, w := range after {
		if w.hasQuotes || strings.HasPrefix(w.text, "-") {
			break
		}
		loose = append(loose, w.text)
	}
	return loose
}

// looseRefusal improves argsErr, the error about a request's arguments, if the person forgot the quotation marks around a reason.
// In `--reason disk full`, the reason is "disk", and "full" is a loose word, which the parser took for an argument.
// If the arguments would be right without the loose words, the refusal advises quotation marks. Otherwise it returns argsErr.
func (p *parser) looseRefusal(op model.Operation, argsErr error) error {
	refusal, ok := errors.AsType[*model.Refusal](argsErr)
	hasWrongArgument := ok && !refusal.Lacks
	if len(p.loose) == 0 || !hasWrongArgument {
		return argsErr
	}

	// Try the request as if the loose words were part of the reason.
	quoted := *p
	quoted.req.Args = slices.Delete(slices.Clone(p.req.Args), p.looseAt, p.looseAt+len(p.loose))
	quoted.req.Reason = mentionsAsNames(p.req.Reason + " " + strings.Join(p.loose, " "))
	if quoted.checkArgs(op) != nil {
		return argsErr
	}

	// The command takes a further, optional argument, so a loose word may also be a typo in that argument.
	if next := len(quoted.req.Args); next < len(op.Params) && p.looseMayBeFor(op.Params[next]) {
		// Offer no button: without its argument, the command would apply to all roles, or to all patches.
		refusal.Next = model.Advise("If that word is part of the reason, put the reason in quotation marks.").And(refusal.Next)
		return refusal
	}

	return model.Refuse(model.OfferTo("put the reason in quotation marks", model.Typed(quoted.req.Command())),
		"alsbot can't tell where the reason ends")
}

// looseMayBeFor reports whether a word after a reason without quotation marks may be a mistyped argument for a parameter.
// Only paths and archives can be ruled out, because they contain a slash or a dot.
func (p *parser) looseMayBeFor(param model.Param) bool {
	if param.Kind == model.KindPath || param.Kind == model.KindArchive {
		return strings.ContainsAny(strings.Join(p.loose, ""), "/.")
	}
	return true
}

// ReasonNote returns a sentence about how a command is read if arguments follow a reason without quotation marks.
// For any other command it returns "".
func ReasonNote(text string, c model.Catalogue) string {
	p := parser{catalogue: c}
	if p.read(text) != nil || len(p.loose) == 0 {
		return ""
	}
	return fmt.Sprintf("The reason is only %s, without %s. A reason of several words needs quotation marks.",
		model.Code(p.req.Reason), model.Code(strings.Join(p.loose, " ")))
}
