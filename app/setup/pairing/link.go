package pairing

import (
	"encoding/json"
	"net/url"
	"strings"

	"go.yaml.in/yaml/v3"

	"alsbot/bot/slackapi"
)

// inQuery undoes the escaping of the characters that a URL's query may contain. It writes blanks as %20, which every decoder knows.
var inQuery = strings.NewReplacer("%3A", ":", "%2C", ",", "%2F", "/", "+", "%20")

// Link returns the URL that creates the Slack app from the default manifest.
// To keep the URL short, it leaves out the long description, and the manifest's version, which is Slack's default.
func Link() (string, error) {
	text, err := slackapi.Manifest(slash, mode)
	if err != nil {
		return "", err
	}

	var manifest map[string]map[string]any
	if err := yaml.Unmarshal(text, &manifest); err != nil {
		return "", err
	}

	delete(manifest, "_metadata")
	delete(manifest["display_information"], "long_description")
	compact, err := json.Marshal(manifest)
	if err != nil {
		return "", err
	}
	return "https://api.slack.com/apps?new_app=1&manifest_json=" + inQuery.Replace(url.QueryEscape(string(compact))), nil
}
