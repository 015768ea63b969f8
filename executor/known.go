package executor

import (
	"bufio"
	"bytes"
	"cmp"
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
	// mayRevoke has the hosts that are named on unparsable lines which may be revocations. alsbot refuses these hosts. Each has a
	// dummy key, because the library needs one for every line. It is nil if there are no such lines.
	mayRevoke *knownhosts.HostKeyDB
	// ofDSA has the hosts of the lines with DSA keys in the same way.
	ofDSA *knownhosts.HostKeyDB
}

// parsed has the last knownHosts of each path: a thousand clusters may share one file.
var parsed sync.Map

// readKnown reads a known_hosts file, and parses it if its text has changed.
func readKnown(path string) (knownHosts, error) {
	text, err := os.ReadFile(path)
	if last, ok := parsed.Load(path); ok && err == nil && bytes.Equal(last.(knownHosts).text, text) {
		return last.(knownHosts), nil
	}

	k, err := loadKnown(path)
	// The cached result is valid only while the file is unchanged.
	k.text, _ = os.ReadFile(path)
	if err == nil && bytes.Equal(k.text, text) {
		parsed.Store(path, k)
	}

	return k, err
}

// loadKnown looks at each line itself, because the library skips a line that it can't read, and even a revocation.
func loadKnown(path string) (knownHosts, error) {
	k := knownHosts{path: path}
	text, err := os.ReadFile(path)
	if err != nil {
		return k, err
	}

	var good, revoking, ofDSA []string
	lines := strings.Split(string(text), "\n")
	for i, line := range lines {
		why := unreadable(line)
		switch hosts, isOfDSA := hostsOfDSALine(line); {
		case why == nil:
			good = append(good, line)
		case isOfDSA && strings.Contains(line, "@revoked"): // No DSA key is accepted anyway.
		case isOfDSA && unreadableHosts(hosts) == nil:
			ofDSA = append(ofDSA, hosts)
		default:
			k.unread = append(k.unread, UnreadLine{Number: i + 1, Why: visible(why.Error())})
			if hosts, may := revokes(line); may {
				revoking = append(revoking, hosts)
			}
		}
	}

	if len(good) == len(lines) {
		k.HostKeyDB, err = knownhosts.NewDB(path)
		return k, err
	}

	var ofHosts, ofRevoked error
	k.HostKeyDB, err = parseKnown(good)
	k.ofDSA, ofHosts = withoutKeys(ofDSA)
	k.mayRevoke, ofRevoked = withoutKeys(revoking)
	return k, cmp.Or(err, ofHosts, ofRevoked)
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

// withoutKeys returns hosts with a key that nobody has, or nil for no hosts.
func withoutKeys(hosts []string) (*knownhosts.HostKeyDB, error) {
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

// unreadable says why the library cannot read a line, nil if it can.
func unreadable(line string) error {
	if len(line) >= bufio.MaxScanTokenSize-1 {
		return fmt.Errorf("it has %d bytes", len(line))
	}

	fields := lineFields(line)
	if len(fields) == 0 || fields[0][0] == '#' {
		return nil
	}

	marker := ""
	if m := fields[0]; m == "@cert-authority" || m == "@revoked" {
		marker = m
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

	return unreadableHosts(fields[0])
}

// lineFields splits a line as the library does.
func lineFields(line string) []string {
	return strings.FieldsFunc(strings.TrimSuffix(line, "\r"), func(r rune) bool { return r == ' ' || r == '\t' })
}

// unreadableHosts says why the library cannot read the hosts of a line.
func unreadableHosts(hosts string) error {
	if hosts[0] == '|' {
		parts := strings.Split(hosts, "|")
		if len(parts) != 4 || parts[1] != "1" {
			return errors.New("its hashed host has another form")
		}
		_, err := base64.StdEncoding.DecodeString(parts[2])
		_, err2 := base64.StdEncoding.DecodeString(parts[3])
		return errors.Join(err, err2)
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
// either, it applies to all hosts. Ignoring such a line could let another line accept the revoked key.
func revokes(line string) (hosts string, may bool) {
	fields := lineFields(line)
	if len(fields) == 0 || fields[0][0] != '@' || fields[0] == "@cert-authority" {
		return "", false
	}
	if len(fields) < 2 || fields[1][0] == '@' || unreadableHosts(fields[1]) != nil {
		return "*", true
	}
	return fields[1], true
}

// checkRevoked refuses a host of which a key may be revoked by a line that
// cannot be read.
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

// unreadText lists the lines that cannot be read.
func (k knownHosts) unreadText() string {
	const most = 3
	var all []string
	for _, l := range k.unread[:min(most, len(k.unread))] {
		all = append(all, l.String())
	}
	if more := len(k.unread) - most; more > 0 {
		all = append(all, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(all, "; ")
}

// fingerprints returns the host keys of an address, without those of
// certificate authorities, which stand for no single host.
func (k knownHosts) fingerprints(addr string) []string {
	var prints []string
	for _, key := range k.HostKeys(addr) {
		if !key.Cert {
			prints = append(prints, ssh.FingerprintSHA256(key.PublicKey))
		}
	}
	return prints
}

// UnreadLines returns the lines of a known_hosts file that cannot be read, and
// are passed over. The file need not exist yet.
func UnreadLines(path string) []UnreadLine {
	k, err := readKnown(path)
	if err != nil {
		return nil // Connecting reports what is wrong with the file.
	}
	return k.unread
}

// KnownKeys returns the fingerprints of the host keys that known_hosts has for
// a target and for its bastions, sorted. A file that can't be read has none:
// then alsbot connects to nothing.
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
		if len(keys) == 0 { // an authority may be listed without the port
			for _, key := range k.authorities(host.Addr) {
				prints = append(prints, ssh.FingerprintSHA256(key))
			}
		}
	}

	slices.Sort(prints)
	return slices.Compact(prints)
}

// OwnKeys returns the fingerprints of the host keys that known_hosts has for a
// target alone.
func OwnKeys(t Target) []string {
	k, err := readKnown(t.KnownHosts)
	if err != nil {
		return nil
	}
	return k.fingerprints(t.Addr)
}
