package slackapi

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/slack-go/slack"
	"go.yaml.in/yaml/v3"

	"alsbot/bot/action"
)

// requiredScopes are the permissions that the app should have. optionalScopes are those that an admin may leave out.
var (
	requiredScopes = []permission{
		{"commands", "the slash command", ""},
		{"chat:write", "messages", ""},
		{"files:write", "long output as a file", ""},
		{"usergroups:read", "access by user group", ""},
		{"app_mentions:read", "commands in threads, by mention", ""},
		{"users:read", "telling full members from guests and bots",
			"guests and bots count like full members, and people are shown by their IDs"},
		{"im:write", "direct messages", "the file of `report` is kept on the alsbot host, and some private answers are lost"},
	}
	optionalScopes = []permission{
		{"channels:read", "checking the configured channels", ""},
		{"groups:read", "checking the configured private channels", ""},
		{"chat:write.public", "answers in public channels that alsbot wasn't invited to", ""},
		{"im:history", "answers to plain text and mentions in the Messages tab", ""},
	}
)

// permission is an OAuth scope of Slack. If alsbot can run without a required scope, without says what gets worse.
type permission struct{ name, purpose, without string }

func scopeNames(scopes []permission) []string {
	var names []string
	for _, scope := range scopes {
		names = append(names, scope.name)
	}
	return names
}

var commandPattern = regexp.MustCompile(`^/[a-z0-9_-]{1,31}$`)

// placeholderURL stands for alsbot's public address in a manifest for HTTP mode. The admin replaces it.
const placeholderURL = "https://alsbot.example.com"

// Manifest returns Slack's app manifest as YAML, for the slash command and the
// mode (socket or http). It requests no scope that alsbot doesn't use, and none
// that reads what people write to each other: im:history covers only direct messages
// with alsbot.
func Manifest(command, mode string) ([]byte, error) {
	if !commandPattern.MatchString(command) {
		return nil, fmt.Errorf("slack.command %q isn't a slash command: use a slash and up to 31 lower-case letters, digits, - or _", command)
	}

	manifest := slack.Manifest{
		Metadata: slack.ManifestMetadata{MajorVersion: 1, MinorVersion: 1},
		Display: slack.Display{
			Name: "alsbot", Description: "Operates ALS and Stackato clusters, and patches Debian and Ubuntu hosts", BackgroundColor: "#1f2d3d",
			LongDescription: "alsbot operates Helion ALS and Stackato clusters by running kato on their nodes: " +
				"patches, exports, upgrades, roles. " +
				"It also patches and reboots Debian and Ubuntu hosts, one after the other. " +
				"Commands that restart or destroy need a second person's approval, and every run is recorded. " +
				"To see what it can do, type " + command + " help.",
		},
		Features: slack.Features{
			AppHome: slack.AppHome{HomeTabEnabled: true, MessagesTabEnabled: true},
			Shortcuts: []slack.Shortcut{
				{Name: "Run a command", CallbackID: action.ShortcutCommand, Description: "Choose a command in a form", Type: slack.GlobalShortcut},
				{Name: "Run again", CallbackID: action.ShortcutAgain, Description: "Open a form with this run's command", Type: slack.MessageShortcut},
			},
			BotUser: slack.BotUser{DisplayName: "alsbot", AlwaysOnline: true},
			SlashCommands: []slack.ManifestSlashCommand{{
				Command: command, Description: "Operate ALS clusters and Linux hosts", ShouldEscape: true,
				UsageHint: "help | status @cluster | patch status | export cluster | runs",
			}},
		},
		OAuthConfig: slack.OAuthConfig{Scopes: slack.OAuthScopes{
			// Slack expects an optional scope in both lists.
			Bot:         scopeNames(slices.Concat(requiredScopes, optionalScopes)),
			BotOptional: scopeNames(optionalScopes),
		}},
		Settings: slack.Settings{
			EventSubscriptions: &slack.EventSubscriptions{BotEvents: []string{"app_mention", "app_home_opened", "message.im"}},
			Interactivity:      &slack.Interactivity{IsEnabled: true},
			SocketModeEnabled:  mode != "http",
		},
	}
	if mode == "http" {
		manifest.Features.SlashCommands[0].Url = placeholderURL + "/slack/commands"
		manifest.Settings.Interactivity.RequestUrl = placeholderURL + "/slack/interactions"
		manifest.Settings.Interactivity.MessageMenuOptionsUrl = placeholderURL + "/slack/interactions"
		manifest.Settings.EventSubscriptions.RequestUrl = placeholderURL + "/slack/events"
	}

	text, err := yaml.Marshal(manifest)
	if err != nil {
		return nil, err
	}

	// slack-go omits settings that are false. Write this one out, so that the manifest also fixes an app whose tab is read-only.
	return messagesTab.ReplaceAll(text, []byte("${0}${1}messages_tab_read_only_enabled: false\n")), nil
}

// messagesTab matches the manifest's line that enables the Messages tab. Its group is the indentation.
var messagesTab = regexp.MustCompile(`(?m)^( +)messages_tab_enabled: true\n`)
