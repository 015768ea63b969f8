package bot

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/url"
	"regexp"
	"strings"
	"unicode"
)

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

// decisions has the button that each modal stands for.
var decisions = map[string]string{callbackApprove: actionApprove, callbackReject: actionReject}

// reference matches how Slack writes mentions, channels and links in the text
// that it delivers: <@U1|ann>, <#C1|ops>, <https://…|…>, <!subteam^S1|@ops>.
var reference = regexp.MustCompile(`<([@#!]?)([^<>|]*)(?:\|([^<>]*))?>`)

var unescaper = strings.NewReplacer("&lt;", "<", "&gt;", ">", "&amp;", "&")

// unescape turns text that Slack delivers back into what the person typed. The
// mention of a person stays: its label is the user name, while people see and
// type the display name, which anyone can choose. A cluster must not be taken
// from it.
func unescape(s string) string {
	s = reference.ReplaceAllStringFunc(s, func(m string) string {
		part := reference.FindStringSubmatch(m)
		sign, id, label := part[1], part[2], part[3]
		switch sign {
		case "@":
			return m
		case "#":
			return sign + cmp.Or(label, id)
		case "!":
			return cmp.Or(label, "@"+id)
		}
		return cmp.Or(label, strings.TrimPrefix(id, "mailto:"))
	})
	return strings.TrimSpace(unescaper.Replace(s))
}
