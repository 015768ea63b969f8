package mask_test

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"io"
	"net/url"
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/present/mask"
	"alsbot/jobs/builtin"
)

const secret = "s3cr3t/Va+lue&42"

func TestClean(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ in, want string }{
		"plain":            {"Patches:\n  a  b", "Patches:\n  a  b"},
		"colours":          {"\x1b[1;31mred\x1b[0m\x1b]0;title\x07\x1b(B", "red"},
		"broken colour":    {"\x1b[31", `\x1b[31`},
		"unclosed title":   {"\x1b]0;title\nnext", "\\x1b]0;title\nnext"},
		"controls":         {"a\x00b\x07c\x7f", `a\x00b\x07c\x7f`},
		"C1":               {"a\u009b31mb\x9bc", `a\x9b31mb\x9bc`},
		"bidi":             {"\u202egpj.exe\u2066x\u2069", `\u{202e}gpj.exe\u{2066}x\u{2069}`},
		"zero width":       {"pro\u200bd\ufeff", `pro\u{200b}d\u{feff}`},
		"separators":       {"a\u2028b", `a\u{2028}b`},
		"tags":             {"a\U000e0041", `a\u{e0041}`},
		"tabs":             {"a\tb\n\tc", "a       b\n        c"},
		"carriage returns": {"10%\r20%\r\ndone", "10%\n20%\ndone"},
		"invalid":          {"a\xff\xfeb", `a\xff\xfeb`},
		"letters":          {"Grüße, 日本語 ✅", "Grüße, 日本語 ✅"},
	} {
		if got := clean(c.in); got != c.want {
			t.Errorf("%s: %q, not %q", name, got, c.want)
		}
	}
}

func TestSecretsAreMasked(t *testing.T) {
	t.Parallel()
	b64 := base64.StdEncoding.EncodeToString
	for name, in := range map[string]string{
		"value":             "it is " + secret + ".",
		"query":             url.QueryEscape(secret),
		"hex":               hex.EncodeToString([]byte(secret)),
		"json":              `{"x":"s3cr3t/Va+lue\u002642"}`,
		"base64":            b64([]byte(secret)),
		"base64, shifted 1": b64([]byte("a" + secret + "bc")),
		"base64, shifted 2": b64([]byte("ab" + secret + "c")),
		"through colours":   "s3cr3t/\x1b[1mVa+lue\x1b[0m&42",
	} {
		got := clean(in, secret)
		if !strings.Contains(got, "••••••") || strings.Contains(got, "s3cr3t") || strings.Contains(got, b64([]byte(secret))[4:16]) {
			t.Errorf("%s: %q", name, got)
		}
	}
	for in, leak := range map[string]string{
		"xoxb-123456789012-abcdefABCDEF":         "123456789012",
		"token=xapp-1-A0-123456":                 "A0-123456",
		"password: hunter2":                      "hunter2",
		`"db_password": "hunter 2"`:              "hunter",
		"API_KEY=abcdef":                         "abcdef",
		"password=a”hunter2":                     "hunter2",
		`{:user=>"u", "password"=>"hunter2"}`:    "hunter2", // as Ruby prints it
		`{"said":"{\"password\":\"hunter2\"}"}`:  "hunter2",
		`{"password":"a\"hunter2"}`:              "hunter2",
		`{"password":["x","hunter2"]}`:           "hunter2",
		`'password': u'hunter2'`:                 "hunter2",
		`password: 'it''s-hunter2'`:              "hunter2",
		`mysql2://cc:p@hunter2@10.0.0.11`:        "hunter2",
		"Authorization: Bearer abcdefgh12345678": "abcdefgh12345678",
		"Authorization: Basic dTpodW50ZXIy":      "dTpodW50ZXIy",
		"GRANT ALL TO u IDENTIFIED BY 'hunter2'": "hunter2",
		"CREATE USER u WITH PASSWORD 'hunter2'":  "hunter2",
		"curl -u admin:hunter2 https://api":      "hunter2",
		"postgres://helion:hunter2@10.0.0.1/cc":  "hunter2",
		"a\n-----BEGIN RSA PRIVATE KEY-----\nMIIEow\nAAAA\n-----END RSA PRIVATE KEY-----\nb":        "MIIEow",
		"-----BEGIN EC PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n\nMIIEow":                          "MIIEow",
		"10.0.0.11 | -----BEGIN PRIVATE KEY-----\n10.0.0.11 | MIIEow\n":                             "MIIEow",
		"03:00:00Z web: -----BEGIN PRIVATE KEY-----\n03:00:01Z web: MIIEow\n03:00:01Z web: end":     "MIIEow",
		"03:00:01Z web: MIIEow\n03:00:02Z web: AAAA\n03:00:01Z web: -----END PRIVATE KEY-----\nend": "MIIEow",
		`PGPASSWORD='it'"'"'s-hunter2' psql`:                                                        "hunter2",
		`PGPASSWORD=a\ hunter2 psql`:                                                                "hunter2",
		`db_password: !binary "aHVudGVyMg=="`:                                                       "aHVudGVyMg",
		"password=“correct hunter2”":                                                                "hunter2",
		`password = """correct hunter2"""`:                                                          "hunter2",
		"db:\n  password: |-\n    correct\n\n    hunter2\n  host: x":                                "hunter2",
		"03:00 web: db_password: >\n03:00 web:   hunter2\n03:00 web: host: x":                       "hunter2",
		"ssh_key: |2 # of the deployer\n  hunter2":                                                  "hunter2",
		"secret: token: [correct, hunter2]":                                                         "hunter2",
		"Bearer AKIAABCDEFGHIJKLMNOP.hunter2":                                                       "hunter2",
		"GRANT ALL TO u IDENTIFIED BY 'it''s-hunter2'":                                              "hunter2",
		"curl -u 'admin:correct hunter2' https://api":                                               "hunter2",
		`{"key":"-----BEGIN PRIVATE KEY-----\nMIIEow\n-----END PRIVATE KEY-----"}`:                  "MIIEow",
	} {
		if got := clean(in); strings.Contains(got, leak) {
			t.Errorf("%q: %q", in, got)
		}
	}
	for in, want := range map[string]string{
		"it hung at a prompt: “Password:”. Next: try":       "it hung at a prompt: “Password:”. Next: try",
		"a:\n  ssh_key: |\n    one\n\n    two\n  host: x\n": "a:\n  ssh_key: ••••••\n  host: x\n",
		"motd: |\n  welcome\n":                              "motd: |\n  welcome\n",
		"kato said “password=a”. alsbot kept it":            "kato said “password=••••••”. alsbot kept it",
	} {
		if got := clean(in); got != want {
			t.Errorf("%q: %q", in, got)
		}
	}
	// kato's history has the commands that people typed, and everyone may read it.
	for _, typed := range []string{
		"kato node setup firstuser a@example.com org -p hunter2 -u admin", "kato node setup firstuser -phunter2 a@example.com org", "kato node setup firstuser a@example.com org --password hunter2",
		"kato op upstream_proxy set 10.0.0.1:3128 -u joe -p hunter2", "kato op upstream_proxy set 10.0.0.1:3128 --user joe --pass 'hunter2 3'", "kato license set hunter2", "kato license set -- hunter2", `kato config set mysql_node mysql/pass Xy7"q-hunter2`, `kato config set aok client_secret "hunter2`, "kato node setup firstuser a@example.com -p correct hunter2", "kato license set type: paid serial: hunter2", "kato node setup firstuser a@example.com --passw hunter2",
		"kato config set mysql_node mysql/pass hunter2", "kato config set mysql_node mysql/pass --force hunter2", "kato config set mysql_node --force mysql/pass hunter2", "kato config set mysql_node mysql/pass correct horse hunter2",
		"kato config set --force cloud_controller_ng db_encryption_key hunter2", "kato config set cluster license hunter2 --force", "nrsysmond-config --set license_key=hunter2",
	} {
		for _, in := range []string{typed, `{"command":"` + strings.ReplaceAll(typed, `"`, `\"`) + `","status":"succeeded"}`} {
			if got := clean(in); strings.Contains(got, "hunter2") || !strings.Contains(got, typed[:15]) || strings.HasSuffix(in, "}") && !strings.Contains(got, "succeeded") {
				t.Errorf("%q: %q", in, got)
			}
		}
	}
	const clock = "date -u +%H:%M:%SZ" // approvers must see what runs
	if got := clean(clock); got != clock {
		t.Errorf("%q", got)
	}
	cut := "-----BEGIN RSA PRIVATE KEY-----\nMIIEow==\nPatch installed on 3 nodes\n"
	if got := clean(cut); !strings.Contains(got, "Patch installed") {
		t.Errorf("a key that was cut short hides what follows: %q", got)
	}
}

// However output arrives, the stream cleans it as the whole text is cleaned,
// and no cut shows a secret.
func TestCleanStreamEqualsCleanWhole(t *testing.T) {
	t.Parallel()
	in := "one " + secret + " two\n\x1b[31mred\x1b[0m xoxb-123456789012-abcdef\n-----BEGIN RSA PRIVATE KEY-----\nMIIEow\n-----END RSA PRIVATE KEY-----\nend"
	want := clean(in, secret)
	for at := range len(in) {
		var out bytes.Buffer
		w := cleanStream(&out, secret)
		for _, p := range []string{in[:at], in[at:]} {
			if _, err := w.Write([]byte(p)); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		if out.String() != want {
			t.Fatalf("cut at %d: %q, not %q", at, out.String(), want)
		}
	}
}

// Long output is cleaned in parts. A secret of several lines is masked wherever one part ends.
func TestSecretOfSeveralLinesIsMaskedAcrossParts(t *testing.T) {
	t.Parallel()
	filler := strings.Repeat(strings.Repeat("x", 1023)+"\n", 64) // enough for the stream to clean what it has
	const text = "db:\n  password: |\n    LEAK1\n\n    LEAK2\n  host: db1\n" +
		"-----BEGIN PRIVATE KEY-----\nLEAK3\nLEAK4\n-----END PRIVATE KEY-----\ntoken: >\n  LEAK5\nend\n"
	const want = "db:\n  password: ••••••\n  host: db1\n[private key: ••••••]\ntoken: ••••••\nend\n"
	for at := range len(text) {
		if at > 0 && text[at-1] != '\n' && text[at] != '\n' {
			continue
		}
		var out bytes.Buffer
		w := cleanStream(&out)
		for _, part := range []string{filler + text[:at], text[at:]} {
			if _, err := w.Write([]byte(part)); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		if got := strings.TrimPrefix(out.String(), filler); got != want {
			t.Errorf("cut after %q: %q", text[:at], got)
		}
	}
}

func TestCleanStreamWithoutNewlines(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	w := cleanStream(&out, secret)
	chunk := []byte(strings.Repeat("x", 997) + " " + secret + " ")
	total := 0
	for range 1000 {
		if _, err := w.Write(chunk); err != nil {
			t.Fatal(err)
		}
		total += len(chunk)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(out.String(), "s3cr3t") || strings.Contains(out.String(), "lue&42") {
		t.Error("a secret was cut in two and shown")
	}
	if n := strings.Count(out.String(), "••••••"); n != 1000 {
		t.Errorf("%d of 1000 secrets were masked", n)
	}
}

// No part of a command that can be approved is masked, because the approver must see all of it.
func TestWhatIsApprovedIsNotMasked(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"import cluster /mnt/nas/token=a/old.tgz", "import cluster /mnt/secret:new.tgz", "import node /mnt/api_key=/x.tgz", "export cluster /mnt/password=/x.tgz",
		"relocate services /mnt/pwd=x/y", "relocate droplets /mnt/passphrase:/y", "quota enable /mnt/pass=x", "import cluster pass=host", "import cluster secret-key.tgz@host:x",
		"patch install xoxb-1234567890", "patch install a.xapp-1-A0B1C2", "patch install AKIAABCDEFGHIJKLMNOP", "patch install xoxe.xoxp-1-abcdef",
		"import cluster /mnt/xoxp-abcdef/b.tgz", "import cluster xoxb-abcdef.example.com",
	} {
		req, err := grammar.Parse(text, builtin.Operations)
		if err != nil {
			continue
		}
		if typed := req.Command(); clean(typed) != typed {
			t.Errorf("%s is shown as %s", typed, clean(typed))
		}
	}
}

// JSON, URLs, HTML, SQL and shells escape characters of a secret.
func TestSecretsAreMaskedWhenEscaped(t *testing.T) {
	t.Parallel()
	const odd, token, quoted = `Xk9"q<7mLEAKvw8tz`, "q7/Zk+LEAKwP0a9Lm5Rt==", "Tr0ub'LEAKdor and-3"
	for _, in := range []string{
		`{"with":"Xk9\"q<7mLEAKvw8tz"}`, `{"with":"Xk9\"q\u003c7mLEAKvw8tz"}`, "GET /login?t=q7%2FZk%2BLEAKwP0a9Lm5Rt%3D%3D",
		`login 'Tr0ub'\''LEAKdor and-3'`, "?p=Tr0ub%27LEAKdor+and-3", "GET /Tr0ub%27LEAKdor%20and-3",
		`{"with":"Xk9\"q\u003C7mLEAKvw8tz"}`, `"q7\/Zk+LEAKwP0a9Lm5Rt=="`,
		"<td>Xk9&quot;q&lt;7mLEAKvw8tz</td>", "<td>Xk9&#34;q&#x3C;7mLEAKvw8tz</td>",
		"GET /login/q7/Zk%2BLEAKwP0a9Lm5Rt%3D%3D", "GET /login?t=q7%2fZk%2bLEAKwP0a9Lm5Rt%3d%3d",
		`login 'Tr0ub'"'"'LEAKdor and-3'`, "'Tr0ub''LEAKdor and-3'",
	} {
		if got := clean(in, odd, token, quoted); strings.Contains(got, "LEAK") || !strings.Contains(got, "••••••") {
			t.Errorf("%s: %s", in, got)
		}
	}
}

// BenchmarkCleanStream measures cleaning: long output is cleaned twice on its
// way into a file, the first time for its length.
func BenchmarkCleanStream(b *testing.B) {
	chunk := []byte(strings.Repeat("2026-11-23 03:00:00 \x1b[32mINFO\x1b[0m router: token refreshed for droplet 1234\n", 1000))
	b.SetBytes(int64(len(chunk)))
	w := cleanStream(io.Discard, secret, "xoxb-simulated-token", "xapp-simulated-token")
	for b.Loop() {
		if _, err := w.Write(chunk); err != nil {
			b.Fatal(err)
		}
	}
}

func clean(s string, secrets ...config.Secret) string { return mask.NewCleaner(secrets...).Text(s) }

func cleanStream(w io.Writer, secrets ...config.Secret) io.WriteCloser {
	return mask.NewCleaner(secrets...).Writer(w)
}
