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
	maxWrongCodes = 10               // After this many wrong codes, from whomever, the right code no longer works.
	tryTimeout    = 30 * time.Second // The calls to Slack for one typed command may take this long.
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
	People      []Person // People[0] typed the code, and mentioned the others. Each ID appears once.
}

// Person is a user or a user group. Name is safe to print on a terminal, and differs between people with the same name.
type Person struct{ ID, Name string }

// Session is a connection to Slack that waits for one code. It isn't safe for concurrent use.
type Session struct {
	slack       setupchat.Workspace
	code        code
	expires     time.Time
	wrongCodes  int
	stopRefusal context.CancelFunc // stopRefusal is nil until Wait has returned.
	refusal     sync.WaitGroup
}

// Connect checks the two tokens of cfg, and connects to Slack. cfg.APIURL may be empty. An error gives the cause and the fix, and never
// contains a token.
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

// Wait waits until somebody types setup's one-time code in Slack. It returns the team: that channel, the person who typed, and the people
// whom they mentioned. It calls show with whole sentences about the failed tries, and with warnings about the channel.
// However Wait ends, the code no longer works afterwards.
func (s *Session) Wait(ctx context.Context, show func(string)) (Team, error) {
	// stopRefusal is only set once an earlier Wait has returned.
	if s.stopRefusal != nil {
		return Team{}, errors.New("the code works only once. " + forNewCode)
	}
	defer s.refuseUntilClosed(ctx)

	for ctx.Err() == nil && time.Now().Before(s.expires) {
		select {
		case <-ctx.Done():
		case <-time.After(time.Until(s.expires)):
		case command := <-s.slack.Commands():
			team, err := s.try(ctx, command, show)
			switch {
			case ctx.Err() != nil: // The loop ends.
			case err == nil:
				return team, nil
			case s.wrongCodes >= maxWrongCodes:
				err = fmt.Errorf("the code no longer works, because %d wrong codes were typed in Slack. %s", maxWrongCodes, forNewCode)
				s.answer(ctx, command, prose.Sentence(err.Error()), show)
				return Team{}, err
			default:
				why := err.Error() + ". Then type the line again."
				show("A try in Slack didn't count: " + why)
				s.answer(ctx, command, "Nothing changed: "+why, show)
			}
		}
	}

	return Team{}, cmp.Or(ctx.Err(), s.expiredError())
}

// expiredError says that the code expired. If the connection to Slack is down, it says that too.
func (s *Session) expiredError() error {
	if err := s.slack.Ready(); err != nil {
		return fmt.Errorf("the code has expired, and alsbot is %w. %s", err, forNewCode)
	}
	return fmt.Errorf("the code has expired after %.0f minutes. %s", Lifetime.Minutes(), forNewCode)
}

// answer replies to a command in Slack. If that fails, it reports the failure through show.
func (s *Session) answer(ctx context.Context, command setupchat.Command, text string, show func(string)) {
	if err := s.slack.Answer(ctx, command, text); err != nil && ctx.Err() == nil {
		show(fmt.Sprintf("The answer didn't reach Slack: %v.", err))
	}
}

// refuseUntilClosed answers each further slash command in Slack, saying that the one-time code no longer works and that alsbot isn't
// running yet. It does so in the background, until Close is called.
func (s *Session) refuseUntilClosed(ctx context.Context) {
	ctx, s.stopRefusal = context.WithCancel(context.WithoutCancel(ctx))
	s.refusal.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case command := <-s.slack.Commands():
				// Nobody would read a failure here, because the terminal shows the next steps by now.
				_ = s.slack.Answer(ctx, command, "Nothing changed: alsbot isn't running yet, and the code no longer works. Continue in the terminal.")
			}
		}
	})
}

// Close disconnects from Slack. Call it before the service starts: Slack would otherwise send only some of the commands to the service.
// A second call does nothing.
func (s *Session) Close() {
	if s.stopRefusal != nil {
		s.stopRefusal()
	}
	s.refusal.Wait()
	s.slack.Close()
}
