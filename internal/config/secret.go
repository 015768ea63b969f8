package config

import (
	"cmp"
	"hash/maphash"
	"maps"
	"net/url"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"alsbot/internal/config/secret"
	"alsbot/internal/config/source"
)

// Secret is a string that always prints masked. Reveal returns its value.
type Secret = secret.Secret

const masked = secret.Masked

// shown quotes a value for a message: short, on one line, and masked if it looks like a token.
func shown(value string) string { return secret.Shown(value) }

// Secret returns the secret at a path of keys, such as
// monitoring.newrelic.license_key. It returns "" if that key isn't set or
// isn't a secret.
func (c *Config) Secret(path string) Secret {
	if path == "" { // Most steps have no secret, and the search would visit every host.
		return ""
	}

	var value Secret
	c.eachSecret(func(key string, s Secret) {
		if key == path {
			value = s
		}
	})

	// The secrets of steps and of restic also have paths with names, which eachSecret doesn't produce.
	return cmp.Or(value, c.stepSecret(path), c.resticSecret(path))
}

// Secrets returns all secrets that are set.
func (c *Config) Secrets() []Secret {
	var secrets []Secret
	c.eachSecret(func(_ string, s Secret) {
		if s != "" {
			secrets = append(secrets, s)
		}
	})
	return secrets
}

// eachSecret calls fn for every secret, set or not.
func (c *Config) eachSecret(fn func(path string, s Secret)) { secretsIn(reflect.ValueOf(*c), "", fn) }

// secretsIn calls fn with the path and the value of each Secret in v, at any depth.
func secretsIn(v reflect.Value, path string, fn func(path string, s Secret)) {
	switch {
	case v.Type() == secretType:
		fn(path, Secret(v.String()))
	case v.Kind() == reflect.Struct:
		for field, value := range v.Fields() {
			secretsIn(value, join(path, field.Tag.Get("koanf")), fn)
		}
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			secretsIn(v.Index(i), at(path, i), fn)
		}
	case v.Kind() == reflect.Map && v.Type().Elem() == secretType:
		for key, value := range v.Seq2() {
			secretsIn(value, join(path, key.String()), fn)
		}
	}
}

// readSecret returns the secret for the key at path: text itself, or the content of a file if text is file:NAME. If the secret can't be
// read, or contains white space, it reports a mistake and returns nil. Only restic's passphrase may contain spaces.
func (r *reader) readSecret(path, text string) any {
	if name, isFile := strings.CutPrefix(text, "file:"); isFile {
		text = r.readSecretFile(path, name)
		if text == "" {
			return nil
		}
	}

	isPassphrase := strings.HasSuffix(path, ".restic.password")
	if isPassphrase && strings.ContainsAny(text, "\t\r\n") {
		r.add(path, "has a tab or a line break in it (the value isn't shown)")
		return nil
	}
	if !isPassphrase && strings.ContainsAny(text, " \t\r\n") {
		r.add(path, "has a space or a line break in it (the value isn't shown)")
		return nil
	}

	isURL := strings.HasSuffix(path, ".url") || strings.HasSuffix(path, ".ping") // alsbot parses no other secret as a URL.
	if isURL && isMisreadAsURL(text) {
		r.warn(path, "has a character that means something else in a URL. In a password or an address, "+
			"write %% as %%25, # as %%23, / as %%2F, ? as %%3F, @ as %%40 and + as %%2B")
	}
	return text
}

// isMisreadAsURL reports whether a text is no valid URL, or has a # or a + that was probably meant as part of a password or an address.
func isMisreadAsURL(text string) bool {
	u, err := url.Parse(text)
	if err != nil {
		return true
	}
	return strings.Contains(u.Fragment, "@") || plusSign().MatchString(u.RawQuery)
}

// plusSign matches a mail address such as ann+x@example.com. In the query of a URL, its + is read as a space.
var plusSign = form(`\+[\w.+-]*(@|%40)`)

// readSecretFile returns the secret for the key at path from the file with a name. The secret is the file's only line, apart from comments
// that begin with #, as age-keygen writes them. A relative name refers to one of systemd's credentials. After a mistake, which it
// reports, it returns "".
func (r *reader) readSecretFile(path, name string) string {
	r.isFromFile[path] = true
	name = source.InHome(name)
	if !filepath.IsAbs(name) {
		if r.credentials == "" {
			r.add(path,
				"file:%s is relative to $CREDENTIALS_DIRECTORY, which isn't set: write an absolute path, or load the credential in the unit",
				name)
			return ""
		}
		name = filepath.Join(r.credentials, name)
	}

	raw, err := source.Read(name)
	r.secretFiles[name] = fingerprint(raw)
	if err != nil {
		r.add(path, "can't read the secret: %v", err)
		return ""
	}

	var lines []string
	for line := range strings.Lines(string(raw)) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			lines = append(lines, line)
		}
	}

	if len(lines) != 1 {
		r.add(path, "%s should have the secret on one line, and nothing else (the value isn't shown)", name)
		return ""
	}

	return lines[0]
}

// seed makes fingerprints useless outside this process.
var seed = maphash.MakeSeed()

// fingerprint returns a hash of a secret's file, by which alsbot notices that the file changed.
func fingerprint(secret []byte) uint64 { return maphash.Bytes(seed, secret) }

// NewSecrets reads the files of secrets again. It returns 0 if they are unchanged since c was loaded, or if one can't be read.
// Otherwise it returns a fingerprint of their contents.
func (c *Config) NewSecrets() (state uint64) {
	changed := false
	for _, file := range slices.Sorted(maps.Keys(c.secretFiles)) {
		raw, err := source.Read(file)
		if err != nil {
			return 0
		}
		current := fingerprint(raw)
		changed = changed || current != c.secretFiles[file]
		state = state*31 + current // This combines the fingerprints of all files into one.
	}

	if !changed {
		return 0
	}
	return max(state, 1) // 0 would mean that nothing changed.
}
