// Package pairing finds the Slack channel and the people for a new config, so that nobody has to look up an ID. The terminal shows a
// one-time code, and the person types it in the channel, with the colleagues mentioned. The code exists only in memory.
package pairing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"alsbot/bot/setupchat"
	"alsbot/internal/config"
	"alsbot/internal/text/prose"
)

// Lifetime is how long a code works after Connect.
const Lifetime = 10 * time.Minute

const (
	maxWrongCodes = 10               // After this many wrong codes, from whomever, the right one no longer works.
	tryLimit      = 30 * time.Second // The calls of Slack for one try may take this long.
)

// These are the config's defaults.
const (
	slash  = "/als"
	mode   = "socket"
	apiURL = "https://slack.com/api/"
)

const forNewCode = "For a new code, run `alsbot setup` again"

// Team is where the code was typed, and who is to get access.
type Team struct {
	Workspace   string   // Workspace is the workspace's name.
	Channel     string   // Channel is the channel's ID.
	ChannelName string   // ChannelName has no #. It is the ID if Slack hides the name.
	People      []Person // People[0] has typed the code, and has mentioned the others. Each ID appears once.
}

// Person is a user or a user group. Name is safe for a terminal, and tells namesakes apart.
type Person struct{ ID, Name string }

// Session is a connection to Slack that waits for one code. It isn't safe for concurrent use.
type Session struct {
	slack       setupchat.Workspace
	code        code
	expires     time.Time
	wrongCodes  int
	stopRefusal context.CancelFunc // is nil until Wait has returned
	refusal     sync.WaitGroup
}

// Connect checks the two tokens of cfg, and connects to Slack. APIURL may be empty. An error gives cause and fix, and never has a token.
func Connect(ctx context.Context, cfg config.Slack) (*Session, error) {
	cfg.Mode, cfg.Command = mode, slash
	cfg.APIURL = cmp.Or(cfg.APIURL, apiURL)
	slack, err := setupchat.Open(ctx, cfg)
	if err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	return &Session{slack: slack, code: newCode(), expires: time.Now().Add(Lifetime)}, nil
}

// Line returns what the person has to type in Slack, without the mentions.
func (s *Session) Line() string { return slash + " " + setupchat.Verb + " " + s.code.String() }

// Wait returns the team of the first try that counts. tell gets whole sentences about the other tries, and warnings about the channel.
// However Wait ends, the code no longer works afterwards.
func (s *Session) Wait(ctx context.Context, tell func(string)) (Team, error) {
	if s.stopRefusal != nil {
		return Team{}, errors.New("the code works only once. " + forNewCode)
	}
	defer s.refuseUntilClosed(ctx)

	for ctx.Err() == nil && time.Now().Before(s.expires) {
		select {
		case <-ctx.Done():
		case <-time.After(time.Until(s.expires)):
		case command := <-s.slack.Commands():
			team, err := s.try(ctx, command, tell)
			switch {
			case ctx.Err() != nil:
			case err == nil:
				return team, nil
			case s.wrongCodes >= maxWrongCodes:
				err = fmt.Errorf("the code no longer works, because %d wrong codes were typed in Slack. %s", maxWrongCodes, forNewCode)
				s.answer(ctx, command, prose.Sentence(err.Error()), tell)
				return Team{}, err
			default:
				why := err.Error() + ". Then type the line again."
				tell("A try in Slack didn't count: " + why)
				s.answer(ctx, command, "Nothing changed: "+why, tell)
			}
		}
	}

	return Team{}, cmp.Or(ctx.Err(), s.expired())
}

func (s *Session) expired() error {
	if err := s.slack.Ready(); err != nil {
		return fmt.Errorf("the code has expired, and alsbot is %w. %s", err, forNewCode)
	}
	return fmt.Errorf("the code has expired after %.0f minutes. %s", Lifetime.Minutes(), forNewCode)
}

func (s *Session) answer(ctx context.Context, command setupchat.Command, text string, tell func(string)) {
	if err := s.slack.Answer(ctx, command, text); err != nil && ctx.Err() == nil {
		tell(fmt.Sprintf("The answer didn't reach Slack: %v.", err))
	}
}

// refuseUntilClosed answers all further commands in the background.
func (s *Session) refuseUntilClosed(ctx context.Context) {
	ctx, s.stopRefusal = context.WithCancel(context.WithoutCancel(ctx))
	s.refusal.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case command := <-s.slack.Commands():
				// The terminal has moved on, so a failure has no reader.
				_ = s.slack.Answer(ctx, command, "Nothing changed: alsbot isn't running yet, and the code no longer works. Continue in the terminal.")
			}
		}
	})
}

// Close disconnects from Slack. Call it before the service starts, or the service gets only some commands. A second call does nothing.
func (s *Session) Close() {
	if s.stopRefusal != nil {
		s.stopRefusal()
	}
	s.refusal.Wait()
	s.slack.Close()
}
