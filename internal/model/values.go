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

// Describe says in words what a kind of value looks like.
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

// CheckValue accepts a value, or refuses it with words for the mistake. name
// is what the usage calls the value.
func CheckValue(name string, k ValueKind, v string) error {
	if k != KindWords && k != KindTime && tokenPattern.MatchString(v) { // Approvers could not read a masked value.
		return Refuse(Advise("Type %s.", k.Describe()), "%s looks like an access token, which is masked wherever it is shown", name)
	}
	return CheckForm(name, k, v)
}

// CheckForm is CheckValue for a value that may look like an access token.
func CheckForm(name string, k ValueKind, v string) error {
	if err := checkText(name, k, v); err != nil || k == KindWords || k == KindTime || k == KindListed {
		return err
	}

	next := Advise("Type %s.", k.Describe())
	if k == KindDuration { // It may have blanks, and never reaches a node.
		if _, err := span.ParseDuration(v); err != nil {
			return Refuse(next, "%s isn't a duration: %q", name, v)
		}
		return nil
	}

	if k == KindUnit && unitPattern.MatchString(v) { // systemd writes other characters with a backslash, as in site@my\x2dshop.
		return nil
	}
	if strings.Contains(v, "*") {
		next = Advise("Type it in full: alsbot has no wildcards.")
	}

	if v[0] == '-' {
		return Refuse(next, "%s can't begin with a dash: %q", name, v)
	}

	if i := strings.IndexAny(v, "`ˋ$;&|<>(){}[]*?!#~\\\"' \t^"); i >= 0 {
		_, n := utf8.DecodeRuneInString(v[i:])
		return Refuse(next, "%s can't contain %q: %q", name, v[i:i+n], v)
	}

	switch k {
	case KindSubject: // It is only compared with those of the list.
		return nil
	case KindHosts:
		return checkHosts(name, v)
	case KindUnit:
		return Refuse(next, "%s isn't a unit's name: %q", name, v)
	case KindRole, KindHostRole:
		return checkPattern(kato.RolePattern, next, name, "isn't a role's name", v)
	case KindVersion:
		return checkPattern(versionPattern, next, name, "isn't a version", v)
	case KindPackageOrCVE:
		if _, isCVE := changelog.ParseCVE(v); isCVE {
			return nil
		}
		if strings.Contains(v, "=") {
			return CheckValue(name, KindPackage, v)
		}
		if changelog.IsMistypedCVE(v) && !packagePattern.MatchString(v) {
			return Refuse(HowToTypeACVE, "%q is a malformed CVE ID", v)
		}
		return checkPattern(packagePattern, next, name, "is neither a package's name nor a CVE ID", v)
	case KindPackage:
		return checkPattern(packagePattern, next, name, "isn't a package's name", v)
	case KindSeconds:
		return checkPattern(secondsPattern, next, name, "isn't a number of seconds", v)
	case KindIP:
		if a, err := netip.ParseAddr(v); err != nil || a.Zone() != "" || a.String() != v {
			return Refuse(next, "%s isn't an IP address: %q", name, v)
		}
		return nil
	case KindPath, KindArchive, KindSource, KindFile:
		return checkTypedPath(name, k, v, next)
	default:
		return checkPattern(kato.NamePattern, Advise("Use %s.", k.Describe()), name, "isn't a name", v)
	}
}

// checkTypedPath accepts a path that a person types, or a host name if the kind allows one. It refuses text such as "token=",
// because what follows would be masked as a secret, and approvers have to read the whole value.
func checkTypedPath(name string, k ValueKind, v string, next Advice) error {
	if m := secretPattern.FindStringSubmatch(v); m != nil {
		return Refuse(next, "%s can't contain %q, because what follows it would be masked as a secret: %q", name, m[0], v)
	}

	switch {
	case k == KindFile && strings.HasPrefix(path.Base(v), ".") && path.Clean(v) == v:
		return Refuse(next, "the file name in %s can't begin with a dot: %q", name, v)
	case k == KindPath, k == KindFile:
		return CheckPath(name, k, v)
	case k == KindArchive, strings.Contains(v, "/"), strings.HasSuffix(v, ".tgz"):
		return checkArchive(name, k, v)
	}

	// The ID of a backup may consist of digits alone, and is not refused.
	if _, err := netip.ParseAddr(v); err != nil && numbersOnly.MatchString(v) && !IDPattern.MatchString(v) {
		return Refuse(Advise("Write it like 10.0.0.10."), "%s isn't an IP address, but ssh would take it for one: %q", name, v)
	}
	return checkPattern(hostPattern, next, name, "is neither a path nor a host name", v)
}

// numbersOnly matches the other spellings of an address, such as 168361994 and 10.9.10.
var numbersOnly = regexp.MustCompile(`^(0[xX][0-9a-fA-F]*|[0-9]+)(\.(0[xX][0-9a-fA-F]*|[0-9]+))*\.?$`)

// checkText refuses a value that is not short, visible ASCII. Only KindListed may have other letters.
func checkText(name string, k ValueKind, v string) error {
	switch {
	case v == "":
		return Refuse(Advise("Type %s.", k.Describe()), "%s is empty", name)
	case len(v) > maxLength(k):
		return Refuse(Advise("Type a shorter one."), "%s has %d characters; %d are allowed", name, len(v), maxLength(k))
	}
	if err := CheckMention(v); err != nil {
		return err
	}

	isOfAnyScript := k == KindListed || k == KindSubject
	for _, r := range v {
		isForeign := r > unicode.MaxASCII && r != 'ˋ' && !isOfAnyScript // 'ˋ' was a backtick, which CheckForm refuses.
		if isForeign || prose.Untypable(r) {
			return Refuse(Advise("Names are plain ASCII: type it again by hand."), "%s contains %s", name, prose.DescribeRune(r))
		}
	}
	return nil
}

// checkPattern refuses a value that does not match; complaint says what the
// value is not.
func checkPattern(pattern *regexp.Regexp, next Advice, name, complaint, v string) error {
	if pattern.MatchString(v) {
		return nil
	}
	return Refuse(next, "%s %s: %q", name, complaint, v)
}

// CheckPath refuses a path that is relative, is not clean, or contains characters outside PathPattern.
func CheckPath(name string, k ValueKind, v string) error {
	switch {
	case !strings.HasPrefix(v, "/"):
		return Refuse(Advise("Type %s.", k.Describe()), "%s must be an absolute path, and %q is relative", name, v)
	case path.Clean(v) != v:
		return Refuse(Advise("Type %s if that is what you mean.", path.Clean(v)),
			"%s must be a clean path, without //, /./, /../ or a slash at its end: %q", name, v)
	case !PathPattern.MatchString(v):
		return Refuse(Advise("Type %s.", k.Describe()), "%s contains characters that aren't allowed in a path: %q", name, v)
	}
	return nil
}

// checkArchive accepts the absolute path of a .tgz.
func checkArchive(name string, k ValueKind, v string) error {
	if err := CheckPath(name, k, v); err != nil {
		return err
	}
	if !strings.HasSuffix(v, ".tgz") || strings.HasPrefix(path.Base(v), ".") {
		return Refuse(Advise("Type %s.", KindArchive.Describe()), "%s must end in .tgz and not begin with a dot: %q", name, v)
	}
	return nil
}

// CheckMention refuses what Slack makes of @name and #name.
func CheckMention(v string) error {
	if len(v) < 2 || v[0] != '<' {
		return nil
	}

	switch v[1] {
	case '@':
		return Refuse(Advise("Type --cluster NAME if you meant a cluster."), "Slack turned a word into the mention of a person: %q", v)
	case '#':
		return Refuse(Advise("Type the name without #."), "Slack turned a word into a channel: %q", v)
	case '!':
		return Refuse(Advise("Type --cluster NAME if you meant a cluster."), "Slack turned a word into the mention of a group: %q", v)
	}

	return nil
}

// SHA256Pattern matches a SHA-256 in lower-case hex.
var SHA256Pattern = regexp.MustCompile(`^[0-9a-f]{64}$`)

// CheckChoice refuses a value that is none of those that the parameter names.
func (p Param) CheckChoice(v string) error {
	if len(p.OneOf) > 0 && !slices.Contains(p.OneOf, v) {
		return Refuse(Advise("Type one of: %s.", prose.JoinAll(p.OneOf)), "%s can't be %q", p.Name, v)
	}
	if p.Pattern == "" {
		return nil
	}
	if whole, err := regexp.Compile(`^(?:` + p.Pattern + `)$`); err != nil || !whole.MatchString(v) {
		return Refuse(Advise("It has to match %s.", p.Pattern), "%s can't be %q", p.Name, v)
	}
	return nil
}

// Example returns a value that fits, or what stands for one.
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
