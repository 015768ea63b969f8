package pairing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"alsbot/bot/setupchat"
	"alsbot/internal/text/printed"
)

// try checks a slash command that somebody typed in Slack for setup's one-time code. If the code is right, it confirms that in the channel.
// It returns the team: that channel, the person who typed, and the colleagues whom they mentioned. An error gives the cause and the fix.
func (s *Session) try(ctx context.Context, command setupchat.Command, show func(string)) (Team, error) {
	ctx, cancel := context.WithTimeout(ctx, tryTimeout)
	defer cancel()

	// The person who typed is checked first, so that a guest can neither test codes nor use up the tries.
	typist, err := s.slack.Typist(ctx, command)
	if err != nil {
		return Team{}, err
	}
	if err := s.checkLine(command, typist); err != nil {
		return Team{}, err
	}

	people := []Person{{ID: command.User, Name: typist}}
	for _, id := range command.Mentions {
		isListed := slices.ContainsFunc(people, func(p Person) bool { return p.ID == id })
		if isListed {
			continue
		}

		name, err := s.slack.Colleague(ctx, command, id)
		if err != nil {
			return Team{}, err
		}
		people = append(people, Person{ID: id, Name: name})
	}

	channel, err := s.slack.Announce(ctx, command, typist+" has chosen this channel for alsbot. The setup continues in the terminal.")
	if err != nil {
		return Team{}, err
	}

	if channel.Warning != "" {
		show(channel.Warning)
	}
	return Team{Workspace: s.slack.Name(), Channel: command.Channel, ChannelName: channel.Name, People: people}, nil
}

// checkLine checks that a command contains the code, and no name that Slack left as plain text instead of turning it into a mention.
// It counts the wrong codes. typist is the name of the person who typed the command.
func (s *Session) checkLine(command setupchat.Command, typist string) error {
	// Text that is pasted from a terminal may arrive as code or in bold.
	words := strings.FieldsFunc(command.Text, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(",;&`*", r) })
	switch {
	case command.Slash != slash:
		return errors.New("the app has another slash command. Rename it to " + slash + " under Slash Commands in the app's settings")
	case len(words) < 2 || !strings.EqualFold(words[0], setupchat.Verb):
		return errors.New("alsbot isn't set up yet, and waits for a line with a code. Find that line in the terminal")
	case !s.code.matches(strings.TrimSuffix(words[1], ".")):
		s.wrongCodes++
		return fmt.Errorf("%s has typed a wrong code. Compare it with the code in the terminal", typist)
	}

	// The mentions are no longer in the text, so only filler words may follow the code.
	for _, word := range words[2:] {
		switch strings.ToLower(word) {
		case "and", ".":
		case "@channel", "@here", "@everyone":
			return fmt.Errorf("%s can't get access. Mention each colleague, or a user group", word)
		default:
			return fmt.Errorf("%s is plain text, and no mention. Type @, and choose the colleague from Slack's list. "+
				"If you did that, turn on \"Escape channels, users, and links\" under Slash Commands in the app's settings",
				printed.Quotation(word, 40))
		}
	}

	return nil
}
