package mask

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// This file masks the values of settings whose names consist of several words, such as SECRET_KEY_BASE or stripeKey.

var (
	// secretWords mark a name as the name of a secret. So does "key", unless one of plainKeys stands before it.
	secretWords = strings.Fields("password passwords passwd passphrase pass pwd pw secret secrets token salt pepper credential credentials " +
		"apikey privkey auth cookie")
	plainKeys = strings.Fields("primary foreign unique index sort partition shard routing cache lock idempotency dedup object bucket " +
		"public pub host gpg row map group config translation message event missing duplicate unknown invalid")

	// valueSuffixes contains the words that may follow a secret's name in lower case, and still mean its value, as in secret_key_base.
	valueSuffixes = strings.Fields("base hash value data string bytes b64 base64 hex plain old new prod production live test dev")

	// metaWords contains the words that end a variable's name if its value only describes a secret, as in PASSWORD_FILE.
	metaWords = strings.Fields("file files path dir sock socket name id user username url uri host port domain endpoint header prefix type " +
		"method mode driver provider backend algorithm format version length size bits count max min limit ttl timeout lifetime " +
		"age expiry expires days seconds enabled disabled required secure policy")
)

// nameMarkers contains a piece of each of secretWords, in the form that normalized returns.
var nameMarkers = pattern{markers: strings.Fields("pass pw secret token key salt pepper credential auth cookie")}

var (
	// assignment matches a name, which is its first group, and what stands between that name and its value.
	assignment = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`([A-Za-z][\w.-]*)(?:\\{0,3}["']|\])? {0,4}(?:=>|[=:]) {0,4}`)
	})
	// assignedValue matches the value at the beginning of the text that follows an assignment.
	assignedValue = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^\\{0,3}(?:[bu]?` + quoted + `(?:` + quoted + `|` + unquoted + `)*|(?:\\ |` + unquoted + `)+)`)
	})
	// nameWord matches one word of a name in snake case or camel case.
	nameWord = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`[A-Z]?[a-z][a-z0-9]*|[A-Z][A-Z0-9]*`) })
)

// maskByName masks each value on a line that is assigned to the name of a secret.
func maskByName(line string) string {
	var masked strings.Builder
	copied := 0 // The line is processed up to this index.
	for _, match := range assignment().FindAllStringSubmatchIndex(line, -1) {
		start, valueStart := match[0], match[1]
		name := line[match[2]:match[3]]
		isInMaskedValue := start < copied
		isInPath := start > 0 && line[start-1] == '/'
		if isInMaskedValue || isInPath || !isSecretName(name) {
			continue
		}

		if value := assignedValue().FindString(line[valueStart:]); value != "" {
			masked.WriteString(line[copied:valueStart] + placeholder)
			copied = valueStart + len(value)
		}
	}
	return masked.String() + line[copied:]
}

// isSecretName reports whether a name of several words, such as SECRET_KEY_BASE or stripeKey, is the name of a secret. A single word,
// such as "key", is too common in sentences. In a variable, which is written in capitals, the word that marks a secret may stand
// anywhere. In any other name it has to come last, or be followed only by valueSuffixes, as in secret_key_base.
func isSecretName(name string) bool {
	words := nameWord().FindAllString(name, -1)
	for i, word := range words {
		words[i] = strings.ToLower(word)
	}
	if len(words) < 2 {
		return false
	}

	isVariable := name == strings.ToUpper(name)
	// A variable such as PASSWORD_FILE only describes a secret.
	if isVariable && slices.Contains(metaWords, words[len(words)-1]) {
		return false
	}

	for i, word := range slices.Backward(words) {
		// plainKeys are the words that make a key harmless, as in primary_key.
		isSecretKey := word == "key" && i > 0 && !slices.Contains(plainKeys, words[i-1])
		// In lower case, "auth" is more often a part of a program, as in dovecot.auth or pam_unix(sshd:auth).
		isProgram := word == "auth" && !isVariable
		isSecretWord := slices.Contains(secretWords, word) && !isProgram
		if isSecretKey || isSecretWord {
			return true
		}
		if !isVariable && !slices.Contains(valueSuffixes, word) {
			return false
		}
	}
	return false
}
