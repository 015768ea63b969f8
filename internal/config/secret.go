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
	var found Secret
	c.eachSecret(func(at string, s Secret) {
		if at == path {
			found = s
		}
	})
	return cmp.Or(found, c.taskSecret(path), c.resticSecret(path))
}

// Secrets returns all secrets that are set.
func (c *Config) Secrets() []Secret {
	var all []Secret
	c.eachSecret(func(_ string, s Secret) {
		if s != "" {
			all = append(all, s)
		}
	})
	return all
}

// eachSecret calls fn for every secret, set or not.
func (c *Config) eachSecret(fn func(path string, s Secret)) { secretsIn(reflect.ValueOf(*c), "", fn) }

// secretsIn calls fn with the path and the value of each Secret in v, at any depth.
func secretsIn(v reflect.Value, path string, fn func(path string, s Secret)) {
	switch {
	case v.Type() == secretType:
		fn(path, Secret(v.String()))
	case v.Kind() == reflect.Struct:
		for f, value := range v.Fields() {
			secretsIn(value, join(path, f.Tag.Get("koanf")), fn)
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

// secretValue reads a secret: as it was written, or from its file.
func (r *reader) secretValue(path, text string) any {
	if name, referred := strings.CutPrefix(text, "file:"); referred {
		text = r.secretFile(path, name)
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
	u, err := url.Parse(text)
	misread := err != nil || strings.Contains(u.Fragment, "@") || plusSign().MatchString(u.RawQuery)
	if isURL && misread {
		r.warn(path, "has a character that means something else in a URL. In a password or an address, "+
			"write %% as %%25, # as %%23, / as %%2F, ? as %%3F, @ as %%40 and + as %%2B")
	}
	return text
}

// plusSign matches an address such as ann+x@example.com, in which a URL has a blank.
var plusSign = form(`\+[\w.+-]*(@|%40)`)

// secretFile returns the secret in a file, which is its only line apart from comments that begin with #. age-keygen writes such
// comments. A relative name refers to one of systemd's credentials.
func (r *reader) secretFile(path, name string) string {
	r.isFromFile[path] = true
	name = source.InHome(name)
	if !filepath.IsAbs(name) {
		if r.credentials == "" {
			r.add(path, "file:%s is relative to $CREDENTIALS_DIRECTORY, which isn't set: write an absolute path, or load the credential in the unit", name)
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

	var found []string
	for line := range strings.Lines(string(raw)) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			found = append(found, line)
		}
	}

	if len(found) != 1 {
		r.add(path, "%s should have the secret on one line, and nothing else (the value isn't shown)", name)
		return ""
	}

	return found[0]
}

// seed makes fingerprints useless outside this process.
var seed = maphash.MakeSeed()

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
		now := fingerprint(raw)
		changed = changed || now != c.secretFiles[file]
		state = state*31 + now
	}

	if !changed {
		return 0
	}
	return max(state, 1)
}
