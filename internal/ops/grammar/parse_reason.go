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
		if w.quotes || strings.HasPrefix(w.text, "-") {
			break
		}
		loose = append(loose, w.text)
	}
	return loose
}

// looseRefusal returns the refusal of a request whose arguments are wrong, given that some of them are loose words.
func (p *parser) looseRefusal(op model.Operation, wrong error) error {
	no, ok := errors.AsType[*model.Refusal](wrong)
	if len(p.loose) == 0 || !ok || no.Lacks {
		return wrong
	}

	quoted := *p
	quoted.req.Args = slices.Delete(slices.Clone(p.req.Args), p.looseAt, p.looseAt+len(p.loose))
	quoted.req.Reason = mentionsAsNames(p.req.Reason + " " + strings.Join(p.loose, " "))
	if quoted.checkArgs(op) != nil {
		return wrong
	}

	if next := len(quoted.req.Args); next < len(op.Params) && p.mayMean(op.Params[next]) {
		// No button: without its argument, the command would apply to all roles, or to all patches.
		no.Next = model.Advise("If that word is part of the reason, put the reason in quotation marks.").And(no.Next)
		return no
	}

	return model.Refuse(model.Offer("To put the reason in quotation marks, type %s.", model.Typed(quoted.req.Command())),
		"alsbot can't tell where the reason ends")
}

// mayMean reports whether a loose word may be meant for a parameter, even if it is mistyped.
func (p *parser) mayMean(param model.Param) bool {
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
