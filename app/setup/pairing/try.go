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

// try returns the team that a command names, and confirms it in the channel. An error gives cause and fix.
func (s *Session) try(ctx context.Context, command setupchat.Command, tell func(string)) (Team, error) {
	ctx, cancel := context.WithTimeout(ctx, tryLimit)
	defer cancel()

	// The typist comes first, so that a guest can neither test codes nor use up the tries.
	typist, err := s.slack.Typist(ctx, command)
	if err != nil {
		return Team{}, err
	}
	if err := s.checkLine(command, typist); err != nil {
		return Team{}, err
	}

	people := []Person{{ID: command.User, Name: typist}}
	for _, id := range command.Mentions {
		if slices.ContainsFunc(people, func(p Person) bool { return p.ID == id }) {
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
		tell(channel.Warning)
	}
	return Team{Workspace: s.slack.Name(), Channel: command.Channel, ChannelName: channel.Name, People: people}, nil
}

// checkLine checks that a command has the code, and no name that Slack hasn't turned into a mention. It counts wrong codes.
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
