package firstconfig

import (
	"slices"
	"strings"
)

// This file names the settings of ssh that decide how a host is reached, and that alsbot's config has no key for.

// unsupported lists those settings, with what alsbot does instead. GSSAPIAuthentication isn't listed, because Debian turns it on for
// everybody.
var unsupported = []struct{ names, instead string }{
	{"HostKeyAlias", "alsbot looks the host key up under the address"},
	{"KnownHostsCommand VerifyHostKeyDNS NoHostAuthenticationForLocalhost", "alsbot trusts only the host keys in known_hosts"},
	{"RevokedHostKeys", "mark those keys with @revoked in known_hosts"},
	{"AddressFamily", "to choose IPv4 or IPv6, write the IP address in the config"},
	{"BindAddress BindInterface", "the routes of this machine decide where alsbot connects from"},
	{"PKCS11Provider SecurityKeyProvider", "add the token's key to an SSH agent"},
	{"HostbasedAuthentication GSSAPIKeyExchange GSSAPIDelegateCredentials PubkeyAuthentication", onlyKeys},
	{"Ciphers MACs KexAlgorithms HostKeyAlgorithms PubkeyAcceptedAlgorithms PubkeyAcceptedKeyTypes CASignatureAlgorithms RequiredRSASize",
		"alsbot chooses the algorithms itself. For a very old sshd, set legacy_ssh: true"},
	{"ConnectTimeout ConnectionAttempts", ownTimeouts},
	{"RemoteCommand LocalCommand SetEnv", "alsbot runs only its own commands, in the login's usual environment"},
}

const (
	onlyKeys       = "alsbot logs in only with keys"
	ownTimeouts    = "alsbot has its own time limits"
	checksHostKeys = "alsbot always checks host keys"
)

// notTakenOver returns the note that a setting isn't taken over. instead says what alsbot does, or what the person can do.
func notTakenOver(name, instead string) string { return name + " isn't taken over: " + instead }

// unsupportedNotes returns a warning for each setting of ssh that alsbot doesn't support, such as HostKeyAlias, if it isn't ssh's default.
// set is what `ssh -G` prints for the host, and defaults is what it prints without any config file.
func unsupportedNotes(set, defaults settings) (notes []string) {
	for _, group := range unsupported {
		for name := range strings.FieldsSeq(group.names) {
			if key := strings.ToLower(name); !slices.Equal(set[key], defaults[key]) {
				notes = append(notes, notTakenOver(name, group.instead))
			}
		}
	}

	if methods := set.first("preferredauthentications"); methods != "" && !strings.HasPrefix(methods, "publickey") {
		notes = append(notes, notTakenOver("PreferredAuthentications", onlyKeys))
	}
	if set.first("stricthostkeychecking") == "false" {
		notes = append(notes, notTakenOver("StrictHostKeyChecking no", checksHostKeys))
	}

	return notes
}
