package bot

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/url"
	"strings"
	"time"
	"unicode"

	"alsbot/runs"
)

// delivery is one thing that Slack delivers: what a person typed or pressed.
// IDs say who it was; names in payloads are no identity.
type delivery struct {
	kind        deliveryKind
	id          string // a trigger, event or envelope; the same on repetition
	team        string
	enterprise  string
	user        string
	home        []string // the workspaces that the payload names as the person's
	channel     string
	thread      string
	command     string // of kindCommand
	text        string // as typed
	trigger     string // opens a modal, for three seconds
	action      string // of kindPress
	value       string
	responseURL string
	came        time.Time
	ts          string // of the message: a mention, or what a shortcut was used on
	mentioned   string // the user ID that a mention begins with; "" if it is further on
	direct      bool   // of kindMention: it is a direct message to the bot, which needn't have a mention

	// Of what happens in a modal, or opens one.
	step   formStep
	view   string // its ID
	onHome bool   // the view is a Home tab
	hash   string // of the view as the person saw it
	values filled
	shown  string // the plan that a form showed; see shownPlan
}

// filled has what is filled in, by block.
type filled map[string][]string

func (f filled) one(block string) string { return strings.TrimSpace(cmp.Or(f[block]...)) }

type deliveryKind int

const (
	kindIgnored  deliveryKind = iota // acknowledged, and nothing else
	kindCommand                      // a slash command
	kindMention                      // a message that mentions the bot, or a direct message to it
	kindPress                        // a press of a button
	kindDecision                     // a submitted modal of Approve or Reject; action and value are the button's, text is the reason
	kindForm                         // what a person did with a form: see step
	kindHome                         // somebody opened the Home tab
	kindSuggest                      // somebody types into a list of a form; text is what, action the block
)

// key identifies the delivery: a repetition has the same key.
func (d delivery) key() string {
	h := sha256.New()
	for _, s := range []string{d.id, d.team, d.user, d.channel, d.command, d.text, d.action, d.value} {
		h.Write([]byte(s))
		h.Write([]byte{0})
	}
	return hex.EncodeToString(h.Sum(nil))
}

// principal returns who sent the delivery.
func (d delivery) principal() runs.Principal {
	return runs.Principal{Source: runs.FromSlack, ID: d.user}
}

// errPayload reports a body that looks like nothing that Slack sends.
var errPayload = errors.New("this isn't a Slack payload")

// parseForm parses the body of a slash command. fallbackID identifies the
// delivery if the payload has no trigger.
func parseForm(body []byte, fallbackID string) (delivery, error) {
	v, err := url.ParseQuery(string(body))
	if err != nil {
		return delivery{}, errPayload
	}
	return newCommand(v.Get, fallbackID)
}

// parseCommand parses a slash command from Socket Mode, which has the form's
// fields as JSON.
func parseCommand(raw []byte, fallbackID string) (delivery, error) {
	var m map[string]any
	if json.Unmarshal(raw, &m) != nil {
		return delivery{}, errPayload
	}
	return newCommand(func(key string) string { s, _ := m[key].(string); return s }, fallbackID)
}

func newCommand(get func(string) string, fallbackID string) (delivery, error) {
	d := delivery{
		kind: kindCommand, id: cmp.Or(get("trigger_id"), fallbackID), team: get("team_id"), enterprise: get("enterprise_id"),
		user: get("user_id"), channel: get("channel_id"), command: get("command"),
		text: unescape(get("text")), responseURL: get("response_url"), trigger: get("trigger_id"),
	}
	if d.user == "" || d.command == "" {
		return delivery{}, errPayload
	}
	return d, nil
}

type (
	ref struct {
		ID           string `json:"id"`
		EnterpriseID string `json:"enterprise_id"`
	}
	interaction struct {
		Type      string `json:"type"`
		TriggerID string `json:"trigger_id"`
		Team      ref    `json:"team"`
		User      struct {
			ID     string `json:"id"`
			TeamID string `json:"team_id"`
		} `json:"user"`
		Channel   ref    `json:"channel"`
		Response  string `json:"response_url"`
		Container struct {
			ChannelID string `json:"channel_id"`
		} `json:"container"`
		Actions []struct {
			ActionID string `json:"action_id"`
			Value    string `json:"value"`
		} `json:"actions"`
		Callback string `json:"callback_id"` // of a shortcut
		Block    string `json:"block_id"`    // of a list that wants options, with what was typed
		Value    string `json:"value"`
		Message  struct {
			TS string `json:"ts"`
		} `json:"message"` // that a shortcut was used on
		View struct {
			ID       string `json:"id"`
			Type     string `json:"type"`
			Hash     string `json:"hash"`
			Callback string `json:"callback_id"`
			Private  string `json:"private_metadata"`
			State    struct {
				Values map[string]map[string]input `json:"values"`
			} `json:"state"`
		} `json:"view"`
	}
)

// input is what is filled in for one element of a view.
type input struct {
	Value   string   `json:"value"`
	Option  option   `json:"selected_option"`
	Options []option `json:"selected_options"`
}

type option struct {
	Value string `json:"value"`
}

func (i input) values() []string {
	var all []string
	for _, v := range append([]option{{i.Value}, i.Option}, i.Options...) {
		if v.Value != "" {
			all = append(all, v.Value)
		}
	}
	return all
}

// parseInteraction parses a press of a button, a shortcut, or what is done in a
// modal. It returns kindIgnored for other interactions.
func parseInteraction(raw []byte, fallbackID string) (delivery, error) {
	var in interaction
	if json.Unmarshal(raw, &in) != nil || in.Type == "" {
		return delivery{}, errPayload
	}
	d := delivery{
		id: cmp.Or(in.View.ID, in.TriggerID, fallbackID), trigger: in.TriggerID, responseURL: in.Response,
		team: cmp.Or(in.Team.ID, in.User.TeamID), enterprise: in.Team.EnterpriseID, user: in.User.ID, home: []string{in.User.TeamID},
		channel: cmp.Or(in.Channel.ID, in.Container.ChannelID), view: in.View.ID, hash: in.View.Hash, values: filled{},
	}
	for block, elements := range in.View.State.Values {
		for _, e := range elements {
			d.values[block] = append(d.values[block], e.values()...)
		}
	}
	pressed, callback := in.Type == "block_actions" && len(in.Actions) > 0, in.View.Callback
	switch {
	case in.Type == "shortcut" && in.Callback == shortcutCommand, in.Type == "message_action" && in.Callback == shortcutAgain:
		d.kind, d.step, d.ts = kindForm, formOpen, in.Message.TS
	case pressed && strings.HasPrefix(in.Actions[0].ActionID+"-", actionForm+"-"):
		d.kind, d.step = kindForm, formOpen
		_, d.text, _ = strings.Cut(in.Actions[0].Value, " ")
	case callback == callbackForm, callback == callbackSend:
		in.form(&d)
	case in.Type == "view_submission" && decisions[callback] != "":
		at := max(strings.LastIndex(in.View.Private, " "), 0)
		d.kind, d.action, d.text = kindDecision, decisions[callback], d.values.one(inputWhy)
		d.value, d.channel = in.View.Private[:at], strings.TrimSpace(in.View.Private[at:])
	case pressed:
		d.kind, d.id, d.action, d.value = kindPress, cmp.Or(in.TriggerID, fallbackID), in.Actions[0].ActionID, in.Actions[0].Value
		d.onHome = in.View.Type == "home"
	}
	if d.kind != kindIgnored && d.user == "" {
		return delivery{}, errPayload
	}
	return d, nil
}

// form reads what a person did with a form. Its metadata has the channel where it
// was opened and, once there is a plan, the command.
func (in interaction) form(d *delivery) {
	d.channel, d.text, _ = strings.Cut(in.View.Private, " ")
	switch in.Type + " " + in.View.Callback {
	case "block_suggestion " + callbackForm:
		d.kind, d.action, d.text = kindSuggest, in.Block, in.Value
	case "block_actions " + callbackForm:
		d.kind, d.step = kindForm, formChange
	case "view_submission " + callbackForm:
		d.kind, d.step = kindForm, formNext
	case "view_submission " + callbackSend:
		d.kind, d.step = kindForm, formSend
		if strings.HasPrefix(d.text, shownPrefix) { // a form of an earlier version has none
			d.shown, d.text, _ = strings.Cut(d.text, " ")
		}
	}
}

type event struct {
	Type      string `json:"type"`
	Challenge string `json:"challenge"`
	TeamID    string `json:"team_id"`
	EventID   string `json:"event_id"`
	Event     struct {
		Type        string            `json:"type"`
		Subtype     string            `json:"subtype"`
		BotID       string            `json:"bot_id"`
		AppID       string            `json:"app_id"`
		User        string            `json:"user"`
		Text        string            `json:"text"`
		Channel     string            `json:"channel"`
		ChannelType string            `json:"channel_type"`
		TS          string            `json:"ts"`
		ThreadTS    string            `json:"thread_ts"`
		Tab         string            `json:"tab"`
		UserTeam    string            `json:"user_team"`
		SourceTeam  string            `json:"source_team"`
		Team        string            `json:"team"`
		Edited      json.RawMessage   `json:"edited"`
		Files       []json.RawMessage `json:"files"`
	} `json:"event"`
}

// parseEvent parses a message that names the bot, a direct message to it, and the
// opening of the Home tab. It ignores messages of bots
// and workflows, edited messages and messages with files: no person typed them
// here and now. challenge is what Slack's URL verification wants back.
func parseEvent(raw []byte) (d delivery, challenge string, err error) {
	var e event
	if json.Unmarshal(raw, &e) != nil || e.Type == "" {
		return delivery{}, "", errPayload
	}
	if e.Type == "url_verification" {
		return delivery{}, e.Challenge, nil
	}
	m := e.Event
	if e.Type == "event_callback" && m.Type == "app_home_opened" && m.Tab == "home" && m.User != "" {
		return delivery{kind: kindHome, id: e.EventID, team: e.TeamID, user: m.User}, "", nil
	}
	direct := m.Type == "message" && m.ChannelType == "im"
	if e.Type != "event_callback" || m.Type != "app_mention" && !direct || m.Subtype != "" || m.BotID != "" || m.AppID != "" ||
		len(m.Edited) > 0 || len(m.Files) > 0 || m.User == "" || m.Channel == "" {
		return delivery{}, "", nil
	}
	mentioned, rest := afterMention(m.Text)
	// The event's ID differs if Slack reports one message twice; the message's
	// place does not.
	return delivery{
		kind: kindMention, id: m.Channel + " " + m.TS, team: e.TeamID, user: m.User, channel: m.Channel,
		home: []string{m.UserTeam, m.SourceTeam, m.Team}, mentioned: mentioned, direct: direct,
		ts: m.TS, thread: cmp.Or(m.ThreadTS, m.TS), text: unescape(rest),
	}, "", nil
}

// afterMention returns whom a message begins to speak to, and the text after
// that. Only blanks can come before. A message that has a mention further on
// speaks of a command and gives none, and so does one that begins with a quote
// or with code.
func afterMention(text string) (user, rest string) {
	rest, first := strings.CutPrefix(strings.TrimSpace(text), "<@")
	who, rest, ok := strings.Cut(rest, ">")
	user, _, _ = strings.Cut(who, "|")
	if !first || !ok || user == "" {
		return "", text
	}
	return user, strings.TrimLeftFunc(rest, func(r rune) bool { return r == ':' || r == ',' || unicode.IsSpace(r) })
}
