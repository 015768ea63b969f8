package mask

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// maskPatterns masks, line by line, whatever looks like a secret, whether or not the config contains it.
func maskPatterns(text string) string {
	// Each pattern has markers: words, such as "bearer", that are cheaper to search for than its expression. Only the patterns
	// whose markers occur somewhere in the text are tried on its lines.
	normalizedText := normalized(text)
	var candidates []pattern
	for _, p := range patterns {
		if p.hasMarkerIn(normalizedText) {
			candidates = append(candidates, p)
		}
	}
	if len(candidates) == 0 && !nameMarkers.hasMarkerIn(normalizedText) {
		return text
	}

	var b strings.Builder
	for line := range strings.Lines(text) {
		normalizedLine := normalized(line)
		for _, p := range candidates {
			if p.hasMarkerIn(normalizedLine) {
				// A pattern's two groups are the text to keep before and after the secret.
				line = p.re().ReplaceAllString(line, "${1}"+placeholder+"${2}")
			}
		}
		// The line may assign a value to a name such as SECRET_KEY_BASE.
		if nameMarkers.hasMarkerIn(normalizedLine) {
			line = maskByName(line)
		}
		b.WriteString(line)
	}

	return b.String()
}

// pattern matches one form in which a secret appears on a line. The expression's two groups are kept before and after the
// placeholder. It is tried only on lines that contain one of the markers, which keeps masking long output fast.
type pattern struct {
	markers []string // in the form that normalized returns
	re      func() *regexp.Regexp
}

var normalizer = strings.NewReplacer(" ", "", "\t", "", `"`, "", "'", "", `\`, "", "]", "", ":", "=")

// normalized returns text in lower case and without blanks or quotes, so that every assignment reads name=value.
func normalized(text string) string { return normalizer.Replace(strings.ToLower(text)) }

// hasMarkerIn reports whether a result of normalized contains one of the pattern's markers.
func (p pattern) hasMarkerIn(normalizedText string) bool {
	return slices.ContainsFunc(p.markers, func(m string) bool { return strings.Contains(normalizedText, m) })
}

// newPattern returns a pattern whose expression is compiled on first use. markers lists its markers, with | between them.
func newPattern(markers, expression string) pattern {
	return pattern{
		markers: strings.Split(normalized(markers), "|"),
		re:      sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) }),
	}
}

// quoted and unquoted match the parts of a value. A shell joins such parts if they touch. The mark ” that closes a quotation in
// alsbot's own texts is not part of the value.
const (
	quoted   = `(?:"(?:[^"\\\n]|\\.)*"|"[^"\n]*"|'[^'\n]*')`
	unquoted = `(?:[^\s,;&"'<>{}”]|”[^\s,;&"'<>{}.:)])`
)

// typedValue matches an argument of a command, also within JSON.
const typedValue = `(?:"(?:[^"\\\n]|\\.)*"|\\"[^"\n]*"|'[^'\n]*'|(?:\\"|["'][^\s,:}\]"']|[^\s"'])+)`

// typedValues matches all remaining arguments of a command. kato's history drops quotes, so one value may look like several.
const typedValues = `(?:\{[^\n]*|` + typedValue + `(?: ` + typedValue + `)*)`

// optionWords matches options between the words of a command.
const optionWords = `(?:\s{0,4}-\S{1,20}\s)*\s{0,4}`

// assigned matches the name of a secret up to its value.
const assigned = `(?:pass(?:word|wd|phrase)?|pwd|secret|token|(?:api|access|secret|licen[cs]e)[_-]?key)` +
	`\\{0,3}["'\]]?\s{0,4}(?:=>|[=:])\s{0,4}`

const assignedMarkers = "pass=|password=|passwd=|passphrase=|pwd=|secret=|token=|key="

// patterns lists the forms in which secrets appear in output and logs. Each has words that a line must contain, and an expression.
var patterns = []pattern{
	newPattern("xox|xapp-", `\bx(?:ox[a-z]|app|oxe\.xox[a-z])-[0-9A-Za-z-]{6,}`),
	// A list, or a value in an unknown notation, is masked to the end of its line. This pattern comes first, because such a value
	// may begin inside what the next pattern takes for one word.
	newPattern(assignedMarkers, `(?i)(`+assigned+`\\{0,3})(?:[\[{$|(!“\x60]|[a-z]["'])[^\n]*`),
	newPattern(assignedMarkers, `(?i)(`+assigned+`\\{0,3})(?:`+quoted+`(?:`+quoted+`|`+unquoted+`)*|(?:\\ |`+unquoted+`)+)`),
	newPattern("bearer", `(?i)\b(bearer\s{1,4})[A-Za-z0-9._~+/-]{8,}=*`),
	newPattern("authorization", `(?i)\b(authorization["']?\s{0,4}[:=]\s{0,4}["']?(?:basic|token|apikey)\s{1,4})[\w+/.-]+=*`),
	newPattern("cookie:", `(?i)(\b(?:set-)?cookie["']?: {0,4}["']?)[\w.-]+=[^"'”\n]*`),
	newPattern("identified|password '", `(?i)\b((?:identified(?: with \w+)? (?:by|as)|password)\s{1,4})'(?:[^'\n]|'')*'`),
	newPattern("curl ", `(\bcurl\s[^\n]{0,400}?(?:--user[ =]|-u\s{0,4}))`+typedValue),
	// These are logins in addresses: of a URL, with a slash in the password, as a token alone, and in the forms of Go and Oracle.
	newPattern("@", `(://[^\s/:@]*:)[^\s/]+(@)`),
	newPattern("@", `(://[\w.%-]*:)\d*[A-Za-z+][\w+=%-]*/[\w+/=%-]*(@)`),
	newPattern("@", `(://)[\w-]{20,}(@)`),
	newPattern("@", `((?:^|[\s="'(“])[\w.-]+:)[^\s/]\S*(@(?:(?:tcp[46]?|unix)?\(|/\w|[\w.-]+:\d{2,5}\b))`),
	newPattern("oracle", `(:oracle:\w+:\w+/)\S+(@)`),
	newPattern("?", `(?i)([?&](?:key|auth|sig|(?:x-amz-|x-goog-)?signature)=)[^\s&"'”]{8,}`),
	newPattern("hooks.slack.com|/webhooks/", `(hooks\.slack\.com/\w+/|discord(?:app)?\.com/api/webhooks/)[\w/-]{16,}`),
	// These are settings in other notations: XML, PHP's constants and stack traces, .netrc, and the config of Redis.
	newPattern("</", `(?i)(<[\w:-]*(?:password|passwd|secret|token|api_?key)>)[^<\n]+(</)`),
	newPattern("define(", `(?i)(\bdefine\(\s*["']\w*(?:password|pass|secret|token|key|salt)["']\s*,\s*)`+quoted),
	newPattern("connect(|construct(", `((?:\bPDO->__construct|\bmysqli->__construct|\bmysqli?_connect)\((?:'[^'\n]*', ){2})'[^\n]*?'([,)])`),
	newPattern("login", `(\bmachine \S+ login \S+ password )\S+`),
	newPattern("requirepass|masterauth", `((?:^|--|: |["'] ?)(?:requirepass|masterauth) )`+typedValue),
	// These programs take a password after a short option.
	newPattern("mysql|mariadb", `(\b(?:mysql|mariadb)[\w-]*["',]*\s(?:[^\n|;&]{0,400}?\s)??["']?-p)`+typedValue),
	newPattern("mongo|sshpass|login", `(\b(?:mongo[a-z]*|sshpass|(?:docker|podman) login)\s(?:[^\n|;&]{0,400}?\s)??-p\s{0,4})`+typedValue),
	newPattern("-cli", `(\b(?:redis|valkey)-cli\s(?:[^\n|;&]{0,400}?\s)??-a\s{1,4})`+typedValue),
	newPattern("ldap", `(\bldap[a-z]+\s(?:[^\n|;&]{0,400}?\s)??-w\s{0,4})`+typedValue),
	newPattern("--", `(?i)(--(?:[a-z]+-){1,3}(?:password|pass|secret|token)\s{1,4}|--(?:api|access|secret|master)-?key\s{1,4})[^\s-]\S*`),
	// The next patterns match commands that people typed, as they appear in logs and in kato's history.
	newPattern("--pas|--tok|--secret", `(?i)(--(?:pas[a-z]{0,7}|tok(?:en?)?|secret)\s{1,4})`+typedValues),
	newPattern("firstuser|upstream_proxy", `(\b(?:firstuser|upstream_proxy)\b[^\n]{0,400}?\s-p\s{0,4})`+typedValues),
	newPattern("license set", `(\blicense set\s{1,4}(?:--\s{1,4})?)`+typedValues),
	newPattern("config set|config push", `(?i)(\bconfig (?:set|push)\s`+optionWords+`[^\s-]\S*\s{1,4}`+optionWords+
		`\S*(?:pass|pwd|secret|token|key|license)\S*\s{1,4})`+typedValues),
	// These secrets have a form of their own: the keys of some services, JSON web tokens, and hashes of passwords.
	newPattern("akia|asia", `\bA[KS]IA[0-9A-Z]{16}\b`),
	newPattern("k_live_|k_test_|whsec_", `\b(?:[sr]k_(?:live|test)|whsec)_\w{6,}`),
	newPattern("ghp_|gho_|ghs_|ghu_|ghr_|github_pat_|glpat-|npm_|dop_v1_",
		`\b(?:(?:gh[posur]|npm|dop_v1)_[A-Za-z0-9]{30,}|(?:github_pat_|glpat-)[\w-]{20,})`),
	newPattern("sk-|sg.|aiza|hvs.",
		`\b(?:sk-(?:[a-z]+-[\w-]{40,}|[A-Za-z0-9]{32,})|SG\.[\w-]{16,}\.[\w-]{16,}|AIza[\w-]{35}|hvs\.[\w-]{24,})`),
	newPattern("age-secret-key-", `\bAGE-SECRET-KEY-[A-Z0-9-]{20,}`),
	newPattern("eyj", `\beyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*`),
	newPattern("$", `(?:\$(?:[1567y]|2[abxy]|apr1|argon2(?:id|i|d))\$|\bSCRAM-SHA-256\$)[\w./+=,$:]{20,}`),
}
