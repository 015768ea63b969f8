package model

import (
	"cmp"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"alsbot/internal/kato"
	"alsbot/internal/machine/changelog"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/span"
)

// Patterns of values. Go's ^ and $ match the whole text only.
var (
	PathPattern    = regexp.MustCompile(`^/[A-Za-z0-9/._+@%=:,-]*$`)
	versionPattern = regexp.MustCompile(`^[0-9]{1,6}(\.[0-9]{1,6}){0,3}$`)
	packagePattern = regexp.MustCompile(`^[a-z0-9][a-z0-9+.-]+(:[a-z0-9-]+)?$`)
	secondsPattern = regexp.MustCompile(`^[1-9][0-9]{0,5}$`)
	unitPattern    = regexp.MustCompile(`^(\.?[\w:]|\\x[[:xdigit:]]{2})([\w:.@-]|\\x[[:xdigit:]]{2})*$`)
	secretPattern  = regexp.MustCompile(`(?i)(pass|pwd|secret|token|key)[^/=:]*[=:]`)
	tokenPattern   = regexp.MustCompile(`(^|[^A-Za-z0-9_])((xox[a-z]|xapp)-[0-9A-Za-z-]{6}|xoxe\.xox|AKIA[0-9A-Z]{16})`)
	hostPattern    = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9-]{0,62}[A-Za-z0-9])?(\.[A-Za-z0-9]([A-Za-z0-9-]{0,62}[A-Za-z0-9])?)*$`)
)

// MaxUnit is the length of the longest name of a unit, a container or a site, with its suffix.
const MaxUnit = 260

// maxLength returns how many bytes a value of a kind may have.
func maxLength(k ValueKind) int {
	switch k {
	case KindPath, KindArchive, KindSource, KindFile:
		return 255
	case KindUnit, KindSubject:
		return MaxUnit
	case KindWords, KindHosts, KindListed:
		return MaxText
	default:
		return 64
	}
}

// Describe says in words which values a kind accepts, for an advice such as "Type a version such as 1.3 or 3.4.2."
func (k ValueKind) Describe() Advice {
	switch k {
	case KindRole:
		return Advise("a role such as dea or mysql")
	case KindIP:
		return Advise("a node's IP address as kato names it, such as 10.0.0.12; %s lists them", Typed("nodes"))
	case KindHost:
		return Advise("the name of a host, such as web1; %s lists them", Typed("status"))
	case KindHosts:
		return Advise("names of hosts with commas and no blanks, such as web1,web2, or a role such as role:web")
	case KindHostRole:
		return Advise("a role that alsbot's config gives to hosts, such as web")
	case KindUnit:
		return Advise("a unit of systemd, such as nginx")
	case KindSubject:
		return Advise("a host, or a subject as %s lists it", Typed("problems"))
	case KindListed:
		return Advise("a name as %s lists it, in quotes if it has blanks", Typed("backups"))
	case KindPath:
		return Advise("an absolute path such as /mnt/nas/data")
	case KindArchive:
		return Advise("an absolute path that ends in .tgz, such as /mnt/nas/helion-backup.tgz")
	case KindFile:
		return Advise("the absolute path of a file, such as /mnt/nas/helion-backup.tgz")
	case KindSource:
		return Advise("an archive on the node such as /mnt/nas/helion-backup.tgz, the ID of a backup, or the host name of the old core")
	case KindVersion:
		return Advise("a version such as 1.3 or 3.4.2")
	case KindPackage:
		return Advise("the name of a package in lower case, such as openssl, without a version")
	case KindPackageOrCVE:
		return Advise("the name of a package in lower case, such as openssl, or an ID such as CVE-2026-1234")
	case KindCluster:
		return Advise("the name of a cluster, such as staging")
	case KindDuration:
		return Advise("a number and a unit, such as 2d, 36h or 2 days")
	case KindRun:
		return Advise("the ID of a run; %s lists them", Typed("runs"))
	case KindTime:
		return Advise(`a time such as "Sat 02:00"`)
	case KindSeconds:
		return Advise("a number of seconds such as 600")
	default:
		return Advise("letters, digits, dots, underscores and hyphens, beginning with a letter or a digit")
	}
}

// HowToTypeACVE is the advice after a malformed CVE ID.
var HowToTypeACVE = Advise("Type the whole ID, as in CVE-2026-1234. Its number has at least four digits.")

// CheckValue returns a refusal that names the mistake if a typed value isn't valid for its kind. name is what the usage calls the
// value. It also refuses a value that looks like an access token, because approvers could not read a masked value.
func CheckValue(name string, kind ValueKind, value string) error {
	isFreeText := kind == KindWords || kind == KindTime
	if !isFreeText && tokenPattern.MatchString(value) {
		return Refuse(Advise("Type %s.", kind.Describe()), "%s looks like an access token, which is masked wherever it is shown", name)
	}
	return CheckForm(name, kind, value)
}

// CheckForm returns a refusal that names the mistake if a typed value isn't valid for its kind, such as a host name or a path. name is
// what the usage calls the value. Unlike CheckValue, it accepts a value that looks like an access token.
func CheckForm(name string, kind ValueKind, value string) error {
	if err := checkText(name, kind, value); err != nil {
		return err
	}
	// These are the rest of a command line, a time, and the name of a backup or of a file in it.
	isFreeText := kind == KindWords || kind == KindTime || kind == KindListed
	if isFreeText {
		return nil
	}

	next := Advise("Type %s.", kind.Describe())
	if kind == KindDuration { // A duration may contain blanks, and never reaches a node.
		if _, err := span.ParseDuration(value); err != nil {
			return Refuse(next, "%s isn't a duration: %q", name, value)
		}
		return nil
	}

	// A valid unit name may contain a backslash, with which systemd escapes other characters, as in site@my\x2dshop.
	if kind == KindUnit && unitPattern.MatchString(value) {
		return nil
	}

	if err := checkShellSafe(name, value, next); err != nil {
		return err
	}
	return checkSyntax(name, kind, value, next)
}

// checkShellSafe refuses a value that begins with a dash, or that contains a character with a meaning in a shell.
// value must not be empty. next is the advice of the refusal, unless the value contains a wildcard.
func checkShellSafe(name, value string, next Advice) error {
	if strings.Contains(value, "*") {
		next = Advise("Type it in full: alsbot has no wildcards.")
	}

	if value[0] == '-' {
		return Refuse(next, "%s can't begin with a dash: %q", name, value)
	}
	if i := strings.IndexAny(value, "`ˋ$;&|<>(){}[]*?!#~\\\"' \t^"); i >= 0 {
		_, size := utf8.DecodeRuneInString(value[i:])
		return Refuse(next, "%s can't contain %q: %q", name, value[i:i+size], value)
	}
	return nil
}

// checkSyntax refuses a typed value that doesn't have the syntax of its kind, such as a version or an IP address. It is the last step
// of CheckForm. name is what the usage calls the value, and next is the advice that most refusals give.
func checkSyntax(name string, kind ValueKind, value string, next Advice) error {
	switch kind {
	case KindSubject: // The value, such as a host, is only compared with what the command `problems` lists.
		return nil
	case KindHosts:
		return checkHosts(name, value)
	case KindUnit: // CheckForm already accepted every valid unit name.
		return Refuse(next, "%s isn't a unit's name: %q", name, value)
	case KindRole, KindHostRole:
		return checkPattern(kato.RolePattern, next, name, "isn't a role's name", value)
	case KindVersion:
		return checkPattern(versionPattern, next, name, "isn't a version", value)
	case KindPackageOrCVE:
		return checkPackageOrCVE(name, value, next)
	case KindPackage:
		return checkPattern(packagePattern, next, name, "isn't a package's name", value)
	case KindSeconds:
		return checkPattern(secondsPattern, next, name, "isn't a number of seconds", value)
	case KindIP:
		if !isCanonicalIP(value) {
			return Refuse(next, "%s isn't an IP address: %q", name, value)
		}
		return nil
	case KindPath, KindArchive, KindSource, KindFile:
		return checkTypedPath(name, kind, value, next)
	default:
		return checkPattern(kato.NamePattern, Advise("Use %s.", kind.Describe()), name, "isn't a name", value)
	}
}

// checkPackageOrCVE refuses a value that is neither the name of a package nor a CVE ID.
func checkPackageOrCVE(name, value string, next Advice) error {
	if _, isCVE := changelog.ParseCVE(value); isCVE {
		return nil
	}
	if strings.Contains(value, "=") { // The value is a package with a version, so it gets the refusal for packages.
		return CheckValue(name, KindPackage, value)
	}
	if changelog.IsMistypedCVE(value) && !packagePattern.MatchString(value) {
		return Refuse(HowToTypeACVE, "%q is a malformed CVE ID", value)
	}
	return checkPattern(packagePattern, next, name, "is neither a package's name nor a CVE ID", value)
}

// isCanonicalIP reports whether a text is an IP address in its standard spelling, and without a zone.
func isCanonicalIP(text string) bool {
	addr, err := netip.ParseAddr(text)
	if err != nil {
		return false
	}
	return addr.Zone() == "" && addr.String() == text
}

// checkTypedPath accepts a path that a person types, or a host name if the kind allows one. It refuses text such as "token=",
// because what follows would be masked as a secret, and approvers have to read the whole value.
func checkTypedPath(name string, kind ValueKind, value string, next Advice) error {
	if match := secretPattern.FindStringSubmatch(value); match != nil {
		return Refuse(next, "%s can't contain %q, because what follows it would be masked as a secret: %q", name, match[0], value)
	}

	// A path that isn't clean, such as one that ends in "/..", gets the refusal of CheckPath instead.
	isDotFile := strings.HasPrefix(path.Base(value), ".") && path.Clean(value) == value
	looksLikeArchive := strings.Contains(value, "/") || strings.HasSuffix(value, ".tgz")
	switch {
	case kind == KindFile && isDotFile:
		return Refuse(next, "the file name in %s can't begin with a dot: %q", name, value)
	case kind == KindPath, kind == KindFile:
		return CheckPath(name, kind, value)
	case kind == KindArchive, looksLikeArchive:
		return checkArchive(name, kind, value)
	}

	// What remains is the source of an import (KindSource) that is a backup's ID or a host. ssh takes bare numbers such as 10.9.10 for
	// an address, so they are refused. A backup's ID may consist of digits alone, and is not refused.
	_, err := netip.ParseAddr(value)
	isOddAddress := err != nil && numbersOnly.MatchString(value)
	if isOddAddress && !IDPattern.MatchString(value) {
		return Refuse(Advise("Write it like 10.0.0.10."), "%s isn't an IP address, but ssh would take it for one: %q", name, value)
	}
	return checkPattern(hostPattern, next, name, "is neither a path nor a host name", value)
}

// numbersOnly matches the other spellings of an address, such as 168361994 and 10.9.10.
var numbersOnly = regexp.MustCompile(`^(0[xX][0-9a-fA-F]*|[0-9]+)(\.(0[xX][0-9a-fA-F]*|[0-9]+))*\.?$`)

// checkText refuses a typed value that is empty, too long, a mention of Slack, or not visible ASCII. Only names that are chosen from a
// list may contain other letters: those of backups and their files (KindListed), and the subjects of problems (KindSubject).
func checkText(name string, kind ValueKind, value string) error {
	switch {
	case value == "":
		return Refuse(Advise("Type %s.", kind.Describe()), "%s is empty", name)
	case len(value) > maxLength(kind):
		return Refuse(Advise("Type a shorter one."), "%s has %d characters; %d are allowed", name, len(value), maxLength(kind))
	}
	if err := CheckMention(value); err != nil {
		return err
	}

	allowsNonASCII := kind == KindListed || kind == KindSubject
	for _, r := range value {
		isNonASCII := r > unicode.MaxASCII && r != 'ˋ' // 'ˋ' was a backtick, which CheckForm refuses.
		isForbidden := isNonASCII && !allowsNonASCII
		if isForbidden || prose.Untypable(r) {
			return Refuse(Advise("Names are plain ASCII: type it again by hand."), "%s contains %s", name, prose.DescribeRune(r))
		}
	}
	return nil
}

// checkPattern refuses a value that does not match a pattern. complaint says what the value is not, as in "isn't a version".
func checkPattern(pattern *regexp.Regexp, next Advice, name, complaint, value string) error {
	if pattern.MatchString(value) {
		return nil
	}
	return Refuse(next, "%s %s: %q", name, complaint, value)
}

// CheckPath refuses a path that is relative, is not clean, or contains characters outside PathPattern.
func CheckPath(name string, kind ValueKind, value string) error {
	switch {
	case !strings.HasPrefix(value, "/"):
		return Refuse(Advise("Type %s.", kind.Describe()), "%s must be an absolute path, and %q is relative", name, value)
	case path.Clean(value) != value:
		return Refuse(Advise("Type %s if that is what you mean.", path.Clean(value)),
			"%s must be a clean path, without //, /./, /../ or a slash at its end: %q", name, value)
	case !PathPattern.MatchString(value):
		return Refuse(Advise("Type %s.", kind.Describe()), "%s contains characters that aren't allowed in a path: %q", name, value)
	}
	return nil
}

// checkArchive refuses a value that isn't the clean absolute path of a .tgz file, or whose file name begins with a dot.
func checkArchive(name string, kind ValueKind, value string) error {
	if err := CheckPath(name, kind, value); err != nil {
		return err
	}
	if !strings.HasSuffix(value, ".tgz") || strings.HasPrefix(path.Base(value), ".") {
		return Refuse(Advise("Type %s.", KindArchive.Describe()), "%s must end in .tgz and not begin with a dot: %q", name, value)
	}
	return nil
}

// CheckMention refuses the markup into which Slack turns @name and #name, such as <@U123>.
func CheckMention(value string) error {
	if len(value) < 2 || value[0] != '<' {
		return nil
	}

	switch value[1] {
	case '@':
		return Refuse(Advise("Type --cluster NAME if you meant a cluster."), "Slack turned a word into the mention of a person: %q", value)
	case '#':
		return Refuse(Advise("Type the name without #."), "Slack turned a word into a channel: %q", value)
	case '!':
		return Refuse(Advise("Type --cluster NAME if you meant a cluster."), "Slack turned a word into the mention of a group: %q", value)
	}

	return nil
}

// SHA256Pattern matches a SHA-256 in lower-case hex.
var SHA256Pattern = regexp.MustCompile(`^[0-9a-f]{64}$`)

// CheckChoice refuses a value that isn't in the parameter's OneOf, or doesn't match its Pattern.
func (p Param) CheckChoice(value string) error {
	if len(p.OneOf) > 0 && !slices.Contains(p.OneOf, value) {
		return Refuse(Advise("Type one of: %s.", prose.JoinAll(p.OneOf)), "%s can't be %q", p.Name, value)
	}
	if p.Pattern == "" {
		return nil
	}

	wholeValue, err := regexp.Compile(`^(?:` + p.Pattern + `)$`)
	if err != nil || !wholeValue.MatchString(value) {
		return Refuse(Advise("It has to match %s.", p.Pattern), "%s can't be %q", p.Name, value)
	}
	return nil
}

// Example returns a valid value of the parameter, or the parameter's name if no example is known.
func (p Param) Example() string {
	if len(p.OneOf) > 0 {
		return p.OneOf[0]
	}
	return cmp.Or(exampleOf[p.Kind], p.Name)
}

var exampleOf = map[ValueKind]string{
	KindIP: "10.0.0.12", KindRole: "dea", KindPath: "/mnt/nas/data", KindArchive: "/mnt/nas/data.tgz", KindVersion: "1.3", KindSeconds: "600",
	KindHost: "web1", KindSubject: "web1", KindHostRole: "web",
}

// TakesBackup reports whether a parameter is the ID of a backup that alsbot provides as a file.
func (p Param) TakesBackup() bool { return p.Files != "" }
