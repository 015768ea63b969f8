package bot

import (
	"context"
	"strconv"

	"github.com/slack-go/slack"

	"alsbot/als"
	"alsbot/jobs"
)

// actionChoice starts the action ID of a choice; its number follows, because Slack wants the ID unique in a block. A choice is
// a command of alsbot's own that an answer shows as a button. The button's value has the command, which is checked as if the
// person who pressed had typed it.
const actionChoice = "choice-"

// choices adds a button for each command.
func choices(card *card, commands []jobs.Filled) {
	var buttons []slack.BlockElement
	for i, c := range commands {
		buttons = append(buttons, button(actionChoice+strconv.Itoa(i), noRun+" "+c.Command, card.cleaner.line(c.Label), false))
	}
	if len(buttons) > 0 {
		card.add(slack.NewActionBlock("choices", buttons...))
	}
}

// acceptChoice gives the command of a button. It refuses if a procedure of the config has taken the command's name since.
func (b *Bot) acceptChoice(ctx context.Context, d delivery, command string) (jobs.Answer, error) {
	req, err := als.Parse(command, b.engine.Commands())
	if op, known := b.engine.Commands().Find(req.Operation); err != nil || !known || !op.Builtin {
		return jobs.Answer{}, errUnknownButton
	}
	return b.ask(ctx, d, command), nil
}
