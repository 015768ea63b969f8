package inbox

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/url"
	"regexp"
	"strings"
	"unicode"

	"alsbot/bot/action"
	"alsbot/bot/slackapi"
)

// errPayload reports a body that isn't a payload of Slack.
var errPayload = errors.New("this isn't a Slack payload")

// parseHTTPCommand parses the body of a slash command. fallbackID identifies the
// delivery if the payload has no trigger.
func parseHTTPCommand(body []byte, fallbackID string) (Delivery, error) {
	v, err := url.ParseQuery(string(body))
	if err != nil {
		return Delivery{}, errPayload
	}
	return newCommand(v.Get, fallbackID)
}

// parseSocketCommand parses a slash command from Socket Mode. It has the same fields as over HTTP, but as JSON.
func parseSocketCommand(raw []byte, fallbackID string) (Delivery, error) {
	var m map[string]any
	if json.Unmarshal(raw, &m) != nil {
		return Delivery{}, errPayload
	}
	return newCommand(func(key string) string { s, _ := m[key].(string); return s }, fallbackID)
}

func newCommand(get func(string) string, fallbackID string) (Delivery, error) {
	d := Delivery{
		Kind: KindCommand, ID: cmp.Or(get("trigger_id"), fallbackID), Team: get("team_id"), Enterprise: get("enterprise_id"),
		User: get("user_id"), Channel: get("channel_id"), ChannelName: get("channel_name"), Command: get("command"), encoded: get("text"),
		Text: unescape(get("text")), ResponseURL: get("response_url"), Trigger: get("trigger_id"),
	}
	if d.User == "" || d.Command == "" {
		return Delivery{}, errPayload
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
			Option   option `json:"selected_option"`
		} `json:"actions"`
		Callback string `json:"callback_id"` // names a shortcut
		Block    string `json:"block_id"`    // names the list in which a person searches for Value
		Value    string `json:"value"`
		Message  struct {
			TS string `json:"ts"`
		} `json:"message"` // the message on which a shortcut was used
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

// input is what a person has entered in one element of a modal.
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

// parseInteraction parses a press of a button, the use of a shortcut, or an input in a modal. Other interactions give a delivery
// of KindIgnored.
func parseInteraction(raw []byte, fallbackID string) (Delivery, error) {
	var in interaction
	if json.Unmarshal(raw, &in) != nil || in.Type == "" {
		return Delivery{}, errPayload
	}

	d := Delivery{
		ID: cmp.Or(in.View.ID, in.TriggerID, fallbackID), Trigger: in.TriggerID, ResponseURL: in.Response,
		Team: cmp.Or(in.Team.ID, in.User.TeamID), Enterprise: in.Team.EnterpriseID, User: in.User.ID, UserTeams: []string{in.User.TeamID},
		Channel: cmp.Or(in.Channel.ID, in.Container.ChannelID), ViewID: in.View.ID, ViewHash: in.View.Hash, Inputs: action.Inputs{},
	}
	for block, elements := range in.View.State.Values {
		for _, e := range elements {
			d.Inputs[block] = append(d.Inputs[block], e.values()...)
		}
	}

	pressed := in.Type == "block_actions" && len(in.Actions) > 0
	callback := in.View.Callback
	switch {
	case in.Type == "shortcut" && in.Callback == action.ShortcutCommand, in.Type == "message_action" && in.Callback == action.ShortcutAgain:
		d.Kind = KindForm
		d.Step = FormOpen
		d.TS = in.Message.TS
	case pressed && strings.HasPrefix(in.Actions[0].ActionID+"-", action.FormPrefix+"-"):
		d.Kind = KindForm
		d.Step = FormOpen
		_, d.Text, _ = strings.Cut(in.Actions[0].Value, " ")
	case pressed && in.Actions[0].ActionID == action.ChooseCluster:
		d.Kind = KindHome
		d.Value = in.Actions[0].Option.Value
	case callback == action.CallbackForm, callback == action.CallbackSend:
		in.readForm(&d)
	case in.Type == "view_submission" && decisionButtons[callback] != "":
		// The modal's metadata has the value of the pressed button, a blank, and the channel.
		at := max(strings.LastIndex(in.View.Private, " "), 0)
		d.Kind = KindDecision
		d.Action = decisionButtons[callback]
		d.Text = d.Inputs.First(action.InputReason)
		d.Value = in.View.Private[:at]
		d.Channel = strings.TrimSpace(in.View.Private[at:])
	case pressed:
		d.Kind = KindPress
		d.ID = cmp.Or(in.TriggerID, fallbackID)
		d.Action = in.Actions[0].ActionID
		d.Value = in.Actions[0].Value
		d.OnHome = in.View.Type == "home"
	}

	if d.Kind != KindIgnored && d.User == "" {
		return Delivery{}, errPayload
	}
	return d, nil
}

// readForm fills in what a person did with a form. The form's metadata has the channel where it was opened. Once a plan is shown,
// the metadata also has that plan's digest and the command.
func (in interaction) readForm(d *Delivery) {
	d.Channel, d.Text, _ = strings.Cut(in.View.Private, " ")
	switch in.Type + " " + in.View.Callback {
	case "block_suggestion " + action.CallbackForm:
		d.Kind = KindSuggest
		d.Action = in.Block
		d.Text = in.Value
	case "block_actions " + action.CallbackForm:
		d.Kind = KindForm
		d.Step = FormChange
	case "view_submission " + action.CallbackForm:
		d.Kind = KindForm
		d.Step = FormNext
	case "view_submission " + action.CallbackSend:
		d.Kind = KindForm
		d.Step = FormSend
		// The form of a sequence names no plan, because each of its clusters gets its own.
		if strings.HasPrefix(d.Text, action.ShownPrefix) {
			d.ShownPlan, d.Text, _ = strings.Cut(d.Text, " ")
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

	WithOutsiders  bool `json:"is_ext_shared_channel"`
	Authorizations []struct {
		TeamID string `json:"team_id"`
	} `json:"authorizations"`
}

// installedIn returns the workspace of the installation that gets the event. Slack names at most one.
func (e event) installedIn() string {
	if len(e.Authorizations) == 0 {
		return e.TeamID
	}
	return cmp.Or(e.Authorizations[0].TeamID, e.TeamID)
}

// userTeams returns the workspaces that an event names as its author's. They prove nothing in another workspace's channel, and a reply
// that is also sent to the channel may name none.
func (e event) userTeams() []string {
	teams := []string{e.Event.UserTeam, e.Event.SourceTeam, e.Event.Team}
	if e.installedIn() != e.TeamID || e.WithOutsiders && cmp.Or(teams...) == "" {
		return append(teams, slackapi.UnknownTeam)
	}
	return teams
}

// parseEvent parses a mention of the bot, a direct message to it, or the opening of the Home tab. It ignores messages from bots
// and workflows, edited messages and messages with files, because no person has just typed them. challenge is the text that Slack
// expects back when it verifies the URL.
func parseEvent(raw []byte) (d Delivery, challenge string, err error) {
	var e event
	if json.Unmarshal(raw, &e) != nil || e.Type == "" {
		return Delivery{}, "", errPayload
	}
	if e.Type == "url_verification" {
		return Delivery{}, e.Challenge, nil
	}

	m := e.Event
	if e.Type == "event_callback" && m.Type == "app_home_opened" && m.Tab == "home" && m.User != "" {
		return Delivery{Kind: KindHome, ID: e.EventID, Team: e.TeamID, InstalledIn: e.installedIn(), User: m.User,
			UserTeams: e.userTeams()}, "", nil
	}

	direct := m.Type == "message" && m.ChannelType == "im"
	toBot := e.Type == "event_callback" && (m.Type == "app_mention" || direct)
	fromProgram := m.BotID != "" || m.AppID != ""

	// A thread_broadcast is a reply with "Also send to channel".
	justTyped := (m.Subtype == "" || m.Subtype == "thread_broadcast") && len(m.Edited) == 0 && len(m.Files) == 0
	if !toBot || fromProgram || !justTyped || m.User == "" || m.Channel == "" {
		return Delivery{}, "", nil
	}

	mentioned, rest := splitMention(m.Text)
	// If Slack reports a message twice, the event IDs differ. The channel and the timestamp stay the same, so they are the ID.
	return Delivery{
		Kind: KindMention, ID: m.Channel + " " + m.TS, Team: e.TeamID, User: m.User, Channel: m.Channel,
		InstalledIn: e.installedIn(), UserTeams: e.userTeams(), Mentioned: mentioned, Direct: direct,
		TS: m.TS, Thread: cmp.Or(m.ThreadTS, m.TS), Text: unescape(rest),
	}, "", nil
}

// splitMention returns the user with whose mention a message begins, and the text after the mention. Only blanks may come before
// the mention. A message that begins with anything else, such as a quote or code, talks about a command and gives none.
func splitMention(text string) (user, rest string) {
	rest, first := strings.CutPrefix(strings.TrimSpace(text), "<@")
	who, rest, ok := strings.Cut(rest, ">")
	user, _, _ = strings.Cut(who, "|")
	if !first || !ok || user == "" {
		return "", text
	}
	return user, strings.TrimLeftFunc(rest, func(r rune) bool { return r == ':' || r == ',' || unicode.IsSpace(r) })
}

// decisionButtons maps the callback ID of a decision's modal to the button that the modal confirms.
var decisionButtons = map[string]string{action.CallbackApprove: action.Approve, action.CallbackReject: action.Reject}

// reference matches how Slack writes mentions, channels and links in the text
// that it delivers: <@U1|ann>, <#C1|ops>, <https://…|…>, <!subteam^S1|@ops>.
var reference = regexp.MustCompile(`<([@#!]?)([^<>|]*)(?:\|([^<>]*))?>`)

var unescaper = strings.NewReplacer("&lt;", "<", "&gt;", ">", "&amp;", "&")

// unescape turns text that Slack delivers back into what the person typed. A mention of a person stays encoded: its label is the
// user name, but people see and type the display name, which anybody can choose. The label must not pass for a cluster's name.
func unescape(s string) string {
	s = reference.ReplaceAllStringFunc(s, func(m string) string {
		part := reference.FindStringSubmatch(m)
		sign := part[1]
		id := part[2]
		label := part[3]

		switch sign {
		case "@":
			return m
		case "#":
			return sign + cmp.Or(label, id)
		case "!":
			if label == "" && strings.HasPrefix(id, "subteam^") { // The typed name is lost, and the parser says what to type instead.
				return m
			}
			return cmp.Or(label, "@"+id)
		}

		return cmp.Or(label, strings.TrimPrefix(id, "mailto:"))
	})

	return strings.TrimSpace(unescaper.Replace(s))
}

// mention matches a reference to a user or a user group.
var mention = regexp.MustCompile(`<(?:@([UW][A-Z0-9]+)|!subteam\^(S[A-Z0-9]+))(?:\|[^<>]*)?>`)

// CutMentions returns the IDs of the users and user groups that a slash command mentions, and the rest of its text.
func (d Delivery) CutMentions() (ids []string, rest string) {
	for _, m := range mention.FindAllStringSubmatch(d.encoded, -1) {
		ids = append(ids, cmp.Or(m[1], m[2]))
	}
	return ids, unescape(mention.ReplaceAllString(d.encoded, " "))
}
