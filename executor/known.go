package executor

import (
	"bufio"
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/skeema/knownhosts"
	"golang.org/x/crypto/ssh"
)

// UnreadLine is a line of a known_hosts file that cannot be read.
type UnreadLine struct {
	Number int
	Why    string
}

func (l UnreadLine) String() string { return fmt.Sprintf("line %d: %s", l.Number, l.Why) }

// knownHosts is a known_hosts file. Lines that can be parsed are enforced strictly. Other lines are skipped, as OpenSSH does.
type knownHosts struct {
	*knownhosts.HostKeyDB
	path   string
	text   []byte
	unread []UnreadLine
	// mayRevoke contains the hosts that are named on unparsable lines which may be revocations. alsbot refuses these hosts. Each host
	// has a dummy key, because the library needs a key for every line. mayRevoke is nil if there are no such lines.
	mayRevoke *knownhosts.HostKeyDB
	// dsaHosts contains the hosts of the lines with DSA keys, also with dummy keys. It is nil if there are no such lines.
	dsaHosts *knownhosts.HostKeyDB
}

// knownHostsCache maps each path to the knownHosts that was parsed last, because a thousand clusters may share one file.
var knownHostsCache sync.Map

// readKnown reads a known_hosts file, and parses it if its text has changed.
func readKnown(path string) (knownHosts, error) {
	text, err := os.ReadFile(path)
	if last, ok := knownHostsCache.Load(path); ok && err == nil {
		if cached := last.(knownHosts); bytes.Equal(cached.text, text) {
			return cached, nil
		}
	}

	k, err := loadKnown(path)
	// Read the file once more, and cache the result only if the file didn't change while it was parsed.
	k.text, _ = os.ReadFile(path)
	if err == nil && bytes.Equal(k.text, text) {
		knownHostsCache.Store(path, k)
	}

	return k, err
}

// loadKnown parses a known_hosts file, and skips the lines that can't be read. It checks each line itself, because the library skips
// a line that it can't read, even a revocation.
func loadKnown(path string) (knownHosts, error) {
	k := knownHosts{path: path}
	text, err := os.ReadFile(path)
	if err != nil {
		return k, err
	}

	var readable, revokedHosts, dsaHosts []string
	lines := strings.Split(string(text), "\n")
	for i, line := range lines {
		lineErr := checkKnownLine(line)
		hosts, isOfDSA := hostsOfDSALine(line)
		switch {
		case lineErr == nil:
			readable = append(readable, line)
		case isOfDSA && strings.Contains(line, "@revoked"): // No DSA key is accepted anyway.
		case isOfDSA && checkHostsField(hosts) == nil:
			dsaHosts = append(dsaHosts, hosts)
		default:
			k.unread = append(k.unread, UnreadLine{Number: i + 1, Why: visible(lineErr.Error())})
			if affected, mayRevoke := revokes(line); mayRevoke {
				revokedHosts = append(revokedHosts, affected)
			}
		}
	}

	// Every line is valid, so the library can read the file itself.
	if len(readable) == len(lines) {
		k.HostKeyDB, err = knownhosts.NewDB(path)
		return k, err
	}

	if k.HostKeyDB, err = parseKnown(readable); err != nil {
		return k, err
	}
	// The skipped lines still matter: alsbot names a host's DSA key in its error, and refuses a host whose key may be revoked.
	if k.dsaHosts, err = withDummyKeys(dsaHosts); err != nil {
		return k, err
	}
	k.mayRevoke, err = withDummyKeys(revokedHosts)
	return k, err
}

// parseKnown parses lines of known_hosts, which must all be valid. It writes them to a temporary file, because the library
// reads only files.
func parseKnown(lines []string) (*knownhosts.HostKeyDB, error) {
	f, err := os.CreateTemp("", "alsbot-known-hosts-")
	if err != nil {
		return nil, err
	}
	defer os.Remove(f.Name()) //nolint:errcheck // public keys, in the directory for such files

	_, err = f.WriteString(strings.Join(lines, "\n"))
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, err
	}
	return knownhosts.NewDB(f.Name())
}

// withDummyKeys returns a database in which each of the host patterns has a key that nobody owns, so that the library can match
// addresses against the patterns. It returns nil if there are no patterns. It overwrites the elements of hosts.
func withDummyKeys(hosts []string) (*knownhosts.HostKeyDB, error) {
	if len(hosts) == 0 {
		return nil, nil //nolint:nilnil // An empty list needs no file.
	}

	public, _, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}

	key, err := ssh.NewPublicKey(public)
	if err != nil {
		return nil, err
	}

	for i := range hosts {
		hosts[i] += " " + string(ssh.MarshalAuthorizedKey(key))
	}

	return parseKnown(hosts)
}

// checkKnownLine returns the reason why the library cannot read a line of known_hosts, or nil if it can.
func checkKnownLine(line string) error {
	if len(line) >= bufio.MaxScanTokenSize-1 {
		return fmt.Errorf("it has %d bytes", len(line))
	}

	fields := lineFields(line)
	if len(fields) == 0 || fields[0][0] == '#' {
		return nil
	}

	marker := ""
	if isKnownMarker(fields[0]) {
		marker = fields[0]
		fields = fields[1:]
	}

	switch {
	case len(fields) > 0 && fields[0][0] == '@':
		return fmt.Errorf("unknown marker %q", fields[0])
	case len(fields) < 3:
		return errors.New("it has no host, type and key")
	}

	raw, err := base64.StdEncoding.DecodeString(fields[2])
	if err != nil {
		return fmt.Errorf("its key: %w", err)
	}

	key, err := ssh.ParsePublicKey(raw)
	if err != nil {
		return fmt.Errorf("its key: %w", err)
	}
	if key.Type() != fields[1] {
		return fmt.Errorf("its key is of type %s, not %s", key.Type(), fields[1])
	}
	if marker == "@revoked" {
		return nil // A key is revoked for every host, so the line's hosts don't matter.
	}

	return checkHostsField(fields[0])
}

// lineFields splits a line as the library does.
func lineFields(line string) []string {
	return strings.FieldsFunc(strings.TrimSuffix(line, "\r"), func(r rune) bool { return r == ' ' || r == '\t' })
}

// checkHostsField returns the reason why the library cannot read the hosts of a line, or nil if it can. hosts must not be empty.
func checkHostsField(hosts string) error {
	if hosts[0] == '|' { // A hashed host has the form |1|SALT|HASH.
		parts := strings.Split(hosts, "|")
		if len(parts) != 4 || parts[1] != "1" {
			return errors.New("its hashed host has another form")
		}
		_, saltErr := base64.StdEncoding.DecodeString(parts[2])
		_, hashErr := base64.StdEncoding.DecodeString(parts[3])
		return errors.Join(saltErr, hashErr) // A person reads both mistakes.
	}

	for host := range strings.SplitSeq(hosts, ",") {
		bare := strings.TrimPrefix(host, "!")
		if host != "" && bare == "" {
			return errors.New("it excludes a host without naming it")
		}
		if strings.HasPrefix(bare, "[") {
			if _, _, err := net.SplitHostPort(bare); err != nil {
				return err
			}
		}
	}

	return nil
}

// revokes reports whether an unparsable line may have been meant to revoke a key, and for which hosts. If the hosts can't be parsed
// either, the line applies to all hosts. Ignoring such a line could let another line accept the revoked key.
func revokes(line string) (hosts string, may bool) {
	fields := lineFields(line)
	if len(fields) == 0 {
		return "", false
	}

	// An unknown marker may be a misspelled @revoked.
	mayMeanRevoked := fields[0][0] == '@' && fields[0] != "@cert-authority"
	if !mayMeanRevoked {
		return "", false
	}

	hasReadableHosts := len(fields) >= 2 && fields[1][0] != '@' && checkHostsField(fields[1]) == nil
	if !hasReadableHosts {
		return "*", true
	}
	return fields[1], true
}

// checkRevoked returns an error if an unreadable line of the file may revoke a key of the host at addr.
func (k knownHosts) checkRevoked(addr string) error {
	if k.mayRevoke == nil || len(k.mayRevoke.HostKeys(addr)) == 0 {
		return nil
	}
	return &Error{
		Kind: HostKey, Doing: "connecting to " + addr,
		Cause: fmt.Sprintf("alsbot sent nothing: a line of %s revokes a key of this host, but it is unreadable (%s)", k.path, k.unreadText()),
		Next:  "correct that line, or remove it if no key is revoked",
	}
}

// unreadText lists the first three lines that cannot be read, and counts the others.
func (k knownHosts) unreadText() string {
	const maxListed = 3
	var parts []string
	for _, l := range k.unread[:min(maxListed, len(k.unread))] {
		parts = append(parts, l.String())
	}
	if more := len(k.unread) - maxListed; more > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(parts, "; ")
}

// fingerprints returns the fingerprints of the host keys of an address. It leaves out certificate authorities, because an authority
// stands for no single host.
func (k knownHosts) fingerprints(addr string) []string {
	var prints []string
	for _, key := range k.HostKeys(addr) {
		if !key.Cert {
			prints = append(prints, ssh.FingerprintSHA256(key.PublicKey))
		}
	}
	return prints
}

// UnreadLines returns the lines of a known_hosts file that cannot be read, and are therefore ignored. The file need not exist yet.
func UnreadLines(path string) []UnreadLine {
	k, err := readKnown(path)
	if err != nil {
		return nil // Connecting reports what is wrong with the file.
	}
	return k.unread
}

// KnownKeys returns the fingerprints of the host keys that known_hosts contains for a target and for its bastions, sorted.
// It returns nil if the file can't be read. alsbot then connects to nothing.
func KnownKeys(t Target) []string {
	k, err := readKnown(t.KnownHosts)
	if err != nil {
		return nil
	}

	bastions, _ := t.Bastions() // Connecting reports what is wrong with the bastions.
	var prints []string
	for _, host := range append(bastions, t) {
		keys := k.HostKeys(host.Addr)
		for _, key := range keys {
			prints = append(prints, ssh.FingerprintSHA256(key.PublicKey))
		}
		if len(keys) == 0 { // An authority may be listed without the port.
			for _, key := range k.authorities(host.Addr) {
				prints = append(prints, ssh.FingerprintSHA256(key))
			}
		}
	}

	slices.Sort(prints)
	return slices.Compact(prints)
}

// OwnKeys returns the fingerprints of the host keys that known_hosts contains for a target, without those of its bastions.
func OwnKeys(t Target) []string {
	k, err := readKnown(t.KnownHosts)
	if err != nil {
		return nil
	}
	return k.fingerprints(t.Addr)
}
