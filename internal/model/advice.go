package model

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/text/prose"
)

// Advice is what a person can do next. It contains a text for people, and the commands of that text as data, so that no code has to
// parse the text.
type Advice struct {
	Text string `json:"text,omitempty"` // for people, with the commands in back-ticks
	// Commands are the commands in Text, without back-ticks. They are for alsbot or for a node's shell.
	Commands []string `json:"commands,omitempty"`
	// Offers are commands of Commands that get a button: at most MaxOffers. The offers of a run are complete commands.
	// One has the effect Destroy only if it is the last repair of a stack. The offers of a refusal fill a form. An offered command is checked and approved
	// as if it was typed.
	Offers []string `json:"offers,omitempty"`
	// Reword is true if the same command would be refused again, so the person has to change it.
	Reword bool `json:"reword,omitempty"`
	// Undo is true if the offers only undo the run.
	Undo bool `json:"undo,omitempty"`
	// Generic is true if no better advice was known than to read the output. Text then begins with the sentence of ReadOutput, and
	// Specific returns the rest.
	Generic bool `json:"generic,omitempty"`
	// Buttons is set if the advice has a shorter form for a place with buttons.
	Buttons *Buttons `json:"buttons,omitempty"`
	// Instructions are the sentences of Text that only name a command. A message leaves one out if its command has a button.
	Instructions []Instruction `json:"instructions,omitempty"`
}

// Buttons contains a label for each offer of an advice, and the text that is still needed beside those buttons.
type Buttons struct {
	Labels []string `json:"labels,omitempty"`
	Text   string   `json:"text,omitempty"`
}

// and joins the short forms of two advices. A short form has the labels of an advice's buttons, and the text that is needed beside them.
// It returns nil unless both advices have a short form.
func (b *Buttons) and(next *Buttons) *Buttons {
	if b == nil || next == nil {
		return nil
	}
	return &Buttons{Labels: slices.Concat(b.Labels, next.Labels), Text: strings.TrimSpace(b.Text + " " + next.Text)}
}

// MaxOffers limits the commands that get a button. If an advice has more commands, only its Text names them all.
const MaxOffers = 3

// Typed is a command as a person types it. It is printed in back-ticks.
type Typed string

func (c Typed) String() string { return "`" + string(c) + "`" }

// Advise returns an advice on what a person can do next, formatted as by fmt.Sprintf. An example is Advise("Type %s.", Typed("status")).
// It collects Commands from the arguments of type Typed, []Typed and Advice. All other arguments are only text, even with back-ticks.
func Advise(format string, args ...any) Advice {
	var a Advice
	formatArgs := make([]any, len(args))
	for i, arg := range args {
		formatArgs[i] = arg
		switch arg := arg.(type) {
		case Typed:
			a.Commands = append(a.Commands, string(arg))
		case []Typed:
			// The text shortens a long list, and Commands gets only the commands that the text names.
			listed := arg[:min(len(arg), prose.MaxListed)]
			a.Commands = append(a.Commands, commandStrings(listed)...)
			formatArgs[i] = listCommands(arg)
		case Advice:
			a.Commands = append(a.Commands, arg.Commands...)
		}
	}

	a.Text = fmt.Sprintf(format, formatArgs...)
	return a
}

// Offer returns an advice to continue with certain commands, which get buttons.
// format says what to do, and its %s is replaced by the list of commands. The sentence stays beside the buttons: see OfferTo.
func Offer(format string, commands ...Typed) Advice {
	return Advise(format, commands).WithOffers(commands...)
}

// WithOffers returns the advice with these commands as its Offers, which get a button. Only the first MaxOffers are kept.
func (a Advice) WithOffers(commands ...Typed) Advice {
	a.Offers = commandStrings(commands[:min(len(commands), MaxOffers)])
	return a
}

// ReadOutput is the advice if there is no better one. This package does not
// know the run's ID, so the engine replaces it with a command.
var ReadOutput = Advice{Text: readOutput, Generic: true}

const readOutput = "Read the output of this run."

// AdviseOnDeadHost returns the advice for a plain host that doesn't answer. It never advises to remove the host from the config, because
// that would only hide the loss of its service and its data.
func AdviseOnDeadHost(host string) Advice {
	return Advise("Start or repair %[1]s, and check that sshd runs there. "+
		"If it is lost for good, install a new one, run `alsbot setup %[1]s`, and restore its backups.", host)
}

// String returns the text.
func (a Advice) String() string { return a.Text }

// Empty reports whether there is nothing to do, or nothing is known.
func (a Advice) Empty() bool { return a.Text == "" }

// Or returns a, or other if a is empty.
func (a Advice) Or(other Advice) Advice {
	if a.Empty() {
		return other
	}
	return a
}

// And joins two advices on what a person can do next, a first. Only the first MaxOffers of their offered commands keep a button.
func (a Advice) And(next Advice) Advice {
	switch {
	case a.Empty():
		return next
	case next.Empty():
		return a
	}

	offers := slices.Concat(a.Offers, next.Offers)
	return Advice{
		Text:     a.Text + " " + next.Text,
		Commands: slices.Concat(a.Commands, next.Commands),
		Offers:   offers[:min(len(offers), MaxOffers)],
		Reword:   a.Reword || next.Reword,
		Generic:  a.Generic,
		Buttons:  a.Buttons.and(next.Buttons),

		Instructions: slices.Concat(a.Instructions, next.Instructions),
	}
}

// Specific returns the advice without "Read the output of this run.", with which a Generic advice begins. The rest may be empty.
func (a Advice) Specific() Advice {
	if a.Generic {
		a.Text = strings.TrimSpace(strings.TrimPrefix(a.Text, readOutput))
		a.Generic = false
	}
	return a
}

// NeedingOtherWords returns the advice with Reword set: only a different command can succeed.
func (a Advice) NeedingOtherWords() Advice {
	a.Reword = true
	return a
}

// AsSentence turns an advice that is a clause into one that is a sentence.
func (a Advice) AsSentence() Advice {
	a.Text = prose.Sentence(a.Text)
	return a
}

// Ended returns the advice with a period at its end, so that a sentence can follow. An empty text and a question stay as they are.
func (a Advice) Ended() Advice {
	isEnded := strings.HasSuffix(a.Text, ".") || strings.HasSuffix(a.Text, "?")
	if a.Text != "" && !isEnded {
		a.Text += "."
	}
	return a
}

// Filled returns a copy of the advice in which the placeholders of Text and Commands, such as NODE or @CLUSTER, are replaced.
func (a Advice) Filled(placeholders *strings.Replacer) Advice {
	a.Text = placeholders.Replace(a.Text)
	a.Commands = slices.Clone(a.Commands)
	for i, command := range a.Commands {
		a.Commands[i] = placeholders.Replace(command)
	}
	return a
}

// commandStrings returns commands as strings without back-ticks. It returns nil if there are none.
func commandStrings(commands []Typed) []string {
	var out []string
	for _, c := range commands {
		out = append(out, string(c))
	}
	return out
}

// listCommands lists commands for a sentence, each in back-ticks.
func listCommands(commands []Typed) string {
	quoted := make([]string, len(commands))
	for i, c := range commands {
		quoted[i] = c.String()
	}
	return prose.List(quoted)
}
