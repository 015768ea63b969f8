package bubble

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// Answer is what a person gets back at once.
type Answer struct {
	Text string // all that only this person was told; "" if there was nothing
	Run  string // the ID of the run that a command became; "" if it became none
}

var runID = regexp.MustCompile(`Run ([0-9a-z]{10}):`)

// Say has a person type a command in #prod, after "/als ". person is a user ID, such as scene.Ann.
func (b *Bubble) Say(person, command string) Answer {
	b.t.Helper()
	now := time.Now()
	var before []runs.Run
	if b.Running() {
		before = b.RunsSince(now)
	}
	var isSilent bool
	answer := b.answer(person, scene.Prod, func() (workspace.Ack, error) {
		ack, err := b.Slack.Say(b.t.Context(), person, scene.Prod, "/als "+command)
		isSilent = ack.Text == ""
		return ack, err
	})
	if m := runID.FindStringSubmatch(answer.Text); m != nil {
		answer.Run = m[1]
	} else if isSilent && b.Running() { // A run in the channel has no answer but its own message.
		for _, r := range b.RunsSince(now) {
			if r.By.ID == person && !slices.ContainsFunc(before, func(old runs.Run) bool { return old.ID == r.ID }) {
				answer.Run = r.ID
			}
		}
	}
	return answer
}

// Press has a person press a button of the newest message that has the button and contains a text, such as a run's ID.
func (b *Bubble) Press(person, button, containing string) Answer {
	b.t.Helper()
	m, ok := b.Offering(person, button, containing)
	if !ok {
		b.t.Fatalf("no message with %q has a button %q:\n%s", containing, button, b.Transcript())
	}
	return b.PressOn(person, button, m)
}

// PressOn has a person press a button of a message as it was when the test read it. If alsbot then asks for a reason, the
// person gives none.
func (b *Bubble) PressOn(person, button string, m workspace.Message) Answer {
	b.t.Helper()
	return b.answer(person, m.Channel, func() (workspace.Ack, error) {
		ack, err := b.Slack.PressOld(b.t.Context(), person, m, button)
		synctest.Wait()
		if _, asked := b.Slack.Modal(person); asked && button == "Reject" {
			return b.Slack.Submit(b.t.Context(), person, nil)
		}
		return ack, err
	})
}

// Offering returns the newest message that a person sees which has a button and contains a text.
func (b *Bubble) Offering(person, button, containing string) (workspace.Message, bool) {
	for _, channel := range []string{scene.Approve, scene.Prod} {
		for _, m := range slices.Backward(append(b.Slack.Messages(channel), b.Slack.Ephemerals(person, channel)...)) {
			if slices.Contains(m.Buttons(), button) && (strings.Contains(string(m.Blocks), containing) || strings.Contains(m.Text(), containing)) {
				return m, true
			}
		}
	}
	return workspace.Message{}, false
}

// answer returns what a person was told in private during an act.
func (b *Bubble) answer(person, channel string, act func() (workspace.Ack, error)) Answer {
	b.t.Helper()
	before := len(b.Slack.Ephemerals(person, channel))
	ack, err := act()
	b.must(err)
	synctest.Wait()
	var texts []string
	notified := b.Slack.Ephemerals(person, channel)
	for _, m := range notified[min(before, len(notified)):] {
		texts = append(texts, m.Text())
	}
	if len(texts) == 0 {
		return Answer{Text: ack.Text}
	}
	return Answer{Text: strings.Join(texts, "\n")}
}

// Do types a command on the command line of the alsbot host, as root. It doesn't wait for the run.
func (b *Bubble) Do(command string) reply.Answer {
	b.t.Helper()
	b.typed++
	by := runs.Principal{Source: runs.FromLocal, ID: "root"}
	answer, err := b.Engine().Ask(b.t.Context(), reply.Ask{Key: fmt.Sprint("local/", b.typed), By: by, Text: command})
	b.must(err)
	synctest.Wait()
	return answer
}

// Get returns alsbot's answer to a request on its socket, such as /metrics.
func (b *Bubble) Get(path string) []byte {
	b.t.Helper()
	answer := b.Serve(httptest.NewRequestWithContext(b.t.Context(), http.MethodGet, path, nil))
	if answer.Code != http.StatusOK {
		b.t.Fatalf("%s: %d %s", path, answer.Code, answer.Body)
	}
	return answer.Body.Bytes()
}

// Serve passes a request to the handler of alsbot's socket.
func (b *Bubble) Serve(r *http.Request) *httptest.ResponseRecorder {
	b.t.Helper()
	answer := httptest.NewRecorder()
	b.process().Local.ServeHTTP(answer, r.WithContext(b.t.Context()))
	return answer
}

// SetGroup sets the members of a user group: S0OPS or S0LEADS.
func (b *Bubble) SetGroup(group string, people ...string) {
	b.t.Helper()
	b.must(b.Slack.SetGroupMembers(group, people...))
}

// Home has a person open the Home tab, and returns its text.
func (b *Bubble) Home(person string) string {
	b.t.Helper()
	b.must(b.Slack.OpenHome(b.t.Context(), person))
	synctest.Wait()
	view, _ := b.Slack.Home(person)
	return view.Text()
}

// Transcript returns all that is in #prod and #approvals.
func (b *Bubble) Transcript() string {
	return "#prod\n" + b.Slack.Transcript(scene.Prod) + "\n#approvals\n" + b.Slack.Transcript(scene.Approve)
}

// patience is how long See and Ended wait. alsbot paces its messages, and commands take their time.
const patience = 10 * time.Minute

// See waits until a message in #prod or #approvals matches a regular expression, in any case and across lines, and returns the
// newest one that does.
func (b *Bubble) See(pattern string) workspace.Message {
	b.t.Helper()
	re := regexp.MustCompile("(?is)" + pattern)
	for end := time.Now().Add(patience); time.Now().Before(end); b.Sleep(time.Second) {
		for _, m := range slices.Backward(append(b.Slack.Messages(scene.Approve), b.Slack.Messages(scene.Prod)...)) {
			if re.MatchString(m.Text()) {
				return m
			}
		}
	}
	b.t.Fatalf("no message matches %q:\n%s", pattern, b.Transcript())
	return workspace.Message{}
}

// Run returns the record of a run.
func (b *Bubble) Run(id string) runs.Run {
	b.t.Helper()
	r, _, err := b.process().Ledger.Load(b.t.Context(), id)
	b.must(err)
	return r
}

// Runs returns the records of all runs, the newest first.
func (b *Bubble) Runs() []runs.Run { return b.RunsSince(time.Time{}) }

// RunsSince returns the records of the runs that were requested at a time or later, the newest first.
func (b *Bubble) RunsSince(since time.Time) []runs.Run {
	b.t.Helper()
	for n := 1; ; n *= 4 {
		newest, err := b.process().Ledger.Recent(b.t.Context(), "", n)
		b.must(err)
		if len(newest) < n || newest[n-1].Asked.Before(since) {
			return slices.DeleteFunc(newest, func(r runs.Run) bool { return r.Asked.Before(since) })
		}
	}
}

// Ended waits until a run has ended, and fails the test unless it has ended in this state.
func (b *Bubble) Ended(id string, want runs.State) runs.Run {
	b.t.Helper()
	r := b.Run(id)
	for end := time.Now().Add(patience); !r.State.Final() && time.Now().Before(end); r = b.Run(id) {
		b.Sleep(time.Second)
	}
	if r.State != want {
		b.t.Fatalf("run %s (%s) is %s, not %s: %s\n%s", id, r.Text, r.State, want, r.Why(), b.Transcript())
	}
	return r
}
