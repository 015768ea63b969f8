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
	form, err := url.ParseQuery(string(body))
	if err != nil {
		return Delivery{}, errPayload
	}
	return newCommand(form.Get, fallbackID)
}

// parseSocketCommand parses a slash command from Socket Mode. It contains the same fields as over HTTP, but as JSON.
func parseSocketCommand(raw []byte, fallbackID string) (Delivery, error) {
	var fields map[string]any
	if json.Unmarshal(raw, &fields) != nil {
		return Delivery{}, errPayload
	}

	get := func(key string) string {
		text, _ := fields[key].(string)
		return text
	}
	return newCommand(get, fallbackID)
}

// newCommand builds the Delivery for a slash command that a person typed. get returns a field of Slack's payload, or "". fallbackID
// identifies the delivery if the payload has no trigger_id. A payload without a user or a command is an error.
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
	// ref names a workspace or a channel in a payload.
	ref struct {
		ID           string `json:"id"`
		EnterpriseID string `json:"enterprise_id"`
	}

	// interaction is Slack's payload for a press, a shortcut, or an input in a modal.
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

// input is what a person entered in one element of a modal.
type input struct {
	Value   string   `json:"value"`
	Option  option   `json:"selected_option"`
	Options []option `json:"selected_options"`
}

type option struct {
	Value string `json:"value"`
}

// values returns the typed text and the chosen options of the element, without empty values.
func (i input) values() []string {
	candidates := append([]option{{Value: i.Value}, i.Option}, i.Options...)

	var values []string
	for _, candidate := range candidates {
		if candidate.Value != "" {
			values = append(values, candidate.Value)
		}
	}
	return values
}

// parseInteraction parses a press of a button, the use of a shortcut, or an input in a modal. Other interactions give a delivery
// of KindIgnored. fallbackID identifies the delivery if the payload has no ID of its own.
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
		for _, element := range elements {
			d.Inputs[block] = append(d.Inputs[block], element.values()...)
		}
	}

	in.readAction(&d, fallbackID)
	if d.Kind != KindIgnored && d.User == "" {
		return Delivery{}, errPayload
	}
	return d, nil
}

// readAction sets the kind of the delivery d according to what the person did in Slack, with the fields that belong to that kind. A form
// is the modal in which a person composes a command. A decision is the approval or rejection of a request. readAction leaves KindIgnored
// for an interaction that alsbot doesn't handle. fallbackID identifies a button press that has no trigger.
func (in interaction) readAction(d *Delivery, fallbackID string) {
	isCommandShortcut := in.Type == "shortcut" && in.Callback == action.ShortcutCommand
	isAgainShortcut := in.Type == "message_action" && in.Callback == action.ShortcutAgain
	pressed := in.Type == "block_actions" && len(in.Actions) > 0
	callback := in.View.Callback

	switch {
	case isCommandShortcut, isAgainShortcut:
		d.Kind = KindForm
		d.Step = FormOpen
		d.TS = in.Message.TS
	case pressed && opensForm(in.Actions[0].ActionID):
		d.Kind = KindForm
		d.Step = FormOpen
		// The form is filled in with the command that follows the first word of the button's value.
		_, d.Text, _ = strings.Cut(in.Actions[0].Value, " ")
	// The person chose a cluster in the menu on the Home tab.
	case pressed && in.Actions[0].ActionID == action.ChooseCluster:
		d.Kind = KindHome
		d.Value = in.Actions[0].Option.Value
	case callback == action.CallbackForm, callback == action.CallbackSend:
		in.readForm(d)
	// The person submitted the modal that confirms an approval or a rejection.
	case in.Type == "view_submission" && decisionButtons[callback] != "":
		// The modal's metadata contains the value of the pressed button, a space, and the channel.
		lastSpace := max(strings.LastIndex(in.View.Private, " "), 0)
		d.Kind = KindDecision
		d.Action = decisionButtons[callback]
		d.Text = d.Inputs.First(action.InputReason)
		d.Value = in.View.Private[:lastSpace]
		d.Channel = strings.TrimSpace(in.View.Private[lastSpace:])
	case pressed:
		d.Kind = KindPress
		d.ID = cmp.Or(in.TriggerID, fallbackID)
		d.Action = in.Actions[0].ActionID
		d.Value = in.Actions[0].Value
		d.OnHome = in.View.Type == "home"
	}
}

// opensForm reports whether a button with this action ID opens a form. The ID is action.FormPrefix, alone or followed by a dash and more.
func opensForm(actionID string) bool {
	return actionID == action.FormPrefix || strings.HasPrefix(actionID, action.FormPrefix+"-")
}

// readForm fills in what a person did with the form in which they compose a command. They searched in a list, changed an input,
// submitted the inputs, or confirmed the plan of what the command will do. The form's metadata contains the channel where it was opened.
// Once a plan is shown, the metadata also contains that plan's digest and the command.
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
		// A command for several clusters in sequence names no plan here, because each of its clusters gets its own.
		if strings.HasPrefix(d.Text, action.ShownPrefix) {
			d.ShownPlan, d.Text, _ = strings.Cut(d.Text, " ")
		}
	}
}

// event is Slack's payload for a message or the opening of the Home tab, and for the verification of the URL.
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

// userTeams returns the workspaces that an event names as its author's, so that people of other organizations can be refused. If they
// don't prove where the author belongs, it adds slackapi.UnknownTeam, and the author is then looked up in Slack.
func (e event) userTeams() []string {
	teams := []string{e.Event.UserTeam, e.Event.SourceTeam, e.Event.Team}

	// In another workspace's channel, the named workspaces prove nothing.
	inForeignChannel := e.installedIn() != e.TeamID
	// A reply that is also sent to the channel may name no workspace.
	namesNoTeam := cmp.Or(teams...) == ""
	mayBeOutsider := e.WithOutsiders && namesNoTeam
	if inForeignChannel || mayBeOutsider {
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

	inner := e.Event
	isCallback := e.Type == "event_callback"
	opensHomeTab := inner.Type == "app_home_opened" && inner.Tab == "home"
	if isCallback && opensHomeTab && inner.User != "" {
		return Delivery{Kind: KindHome, ID: e.EventID, Team: e.TeamID, InstalledIn: e.installedIn(), User: inner.User,
			UserTeams: e.userTeams()}, "", nil
	}

	direct := inner.Type == "message" && inner.ChannelType == "im"
	toBot := isCallback && (inner.Type == "app_mention" || direct)
	fromPerson := inner.BotID == "" && inner.AppID == "" && inner.User != ""
	if !toBot || !fromPerson || inner.Channel == "" {
		return Delivery{}, "", nil
	}

	// A thread_broadcast is a reply with "Also send to channel".
	isPlainMessage := inner.Subtype == "" || inner.Subtype == "thread_broadcast"
	justTyped := isPlainMessage && len(inner.Edited) == 0 && len(inner.Files) == 0
	if !justTyped {
		return Delivery{}, "", nil
	}

	mentioned, rest := splitMention(inner.Text)
	// If Slack reports a message twice, the event IDs differ. The channel and the timestamp stay the same, so they are the ID.
	return Delivery{
		Kind: KindMention, ID: inner.Channel + " " + inner.TS, Team: e.TeamID, User: inner.User, Channel: inner.Channel,
		InstalledIn: e.installedIn(), UserTeams: e.userTeams(), Mentioned: mentioned, Direct: direct,
		TS: inner.TS, Thread: cmp.Or(inner.ThreadTS, inner.TS), Text: unescape(rest),
	}, "", nil
}

// splitMention returns the user with whose mention a message begins, and the text after the mention. Only spaces may come before
// the mention. A message that begins with anything else, such as a quote or code, only talks about a command. For such a message,
// user is "" and rest is the whole text.
func splitMention(text string) (user, rest string) {
	rest, beginsWithMention := strings.CutPrefix(strings.TrimSpace(text), "<@")
	idAndLabel, rest, isClosed := strings.Cut(rest, ">")
	user, _, _ = strings.Cut(idAndLabel, "|")
	if !beginsWithMention || !isClosed || user == "" {
		return "", text
	}

	isSeparator := func(r rune) bool { return r == ':' || r == ',' || unicode.IsSpace(r) }
	return user, strings.TrimLeftFunc(rest, isSeparator)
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
	s = reference.ReplaceAllStringFunc(s, typedForm)
	return strings.TrimSpace(unescaper.Replace(s))
}

// typedForm returns what a person typed to get one of Slack's references, such as "#ops" for <#C1|ops>. A mention of a person, and
// a mention of a user group without a label, are returned unchanged.
func typedForm(encoded string) string {
	part := reference.FindStringSubmatch(encoded)
	sign := part[1]
	id := part[2]
	label := part[3]

	switch sign {
	case "@":
		return encoded
	case "#":
		return sign + cmp.Or(label, id)
	// This is a user group, or a word such as @here.
	case "!":
		if label == "" && strings.HasPrefix(id, "subteam^") { // The typed name is lost, and the parser says what to type instead.
			return encoded
		}
		return cmp.Or(label, "@"+id)
	}

	// Without a sign, the reference is a link.
	return cmp.Or(label, strings.TrimPrefix(id, "mailto:"))
}

// mention matches a reference to a user or a user group.
var mention = regexp.MustCompile(`<(?:@([UW][A-Z0-9]+)|!subteam\^(S[A-Z0-9]+))(?:\|[^<>]*)?>`)

// CutMentions returns the IDs of the users and user groups that a slash command mentions, and the rest of its text.
func (d Delivery) CutMentions() (ids []string, rest string) {
	for _, match := range mention.FindAllStringSubmatch(d.encoded, -1) {
		userID, groupID := match[1], match[2]
		ids = append(ids, cmp.Or(userID, groupID))
	}
	return ids, unescape(mention.ReplaceAllString(d.encoded, " "))
}
