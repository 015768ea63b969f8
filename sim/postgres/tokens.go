package postgres

import "strings"

// tokens divides SQL into words, quoted texts, single signs, and psql's commands and variables. It drops blanks and comments.
func tokens(text string) (all []string) {
	for {
		text = strings.TrimLeft(text, " \t\r\n")
		if text == "" {
			return all
		}
		n := tokenLength(text)
		if !strings.HasPrefix(text, "--") {
			all = append(all, text[:n])
		}
		text = text[n:]
	}
}

func tokenLength(text string) int {
	switch first := text[0]; {
	case first == '\\' || strings.HasPrefix(text, "--"):
		line, _, _ := strings.Cut(text, "\n")
		return len(line)
	case strings.HasPrefix(text, "::"):
		return 2
	case first == ':' && len(text) > 1:
		return 1 + tokenLength(text[1:])
	case first == '\'' || first == '"':
		n := 0
		for n < len(text) && text[n] == first { // A doubled quotation mark continues the text.
			inside, _, _ := strings.Cut(text[n+1:], text[:1])
			n += len(inside) + 2
		}
		return min(n, len(text))
	}
	return max(1, len(text)-len(strings.TrimLeft(text, plainLetters+"ABCDEFGHIJKLMNOPQRSTUVWXYZ")))
}

// plainLetters are the characters of a name that needs no quotation marks.
const plainLetters = "abcdefghijklmnopqrstuvwxyz_0123456789"

func quoted(text, mark string) string { return mark + strings.ReplaceAll(text, mark, mark+mark) + mark }

// identifier returns a name as SQL writes it.
func identifier(name string) string {
	if strings.Trim(name, plainLetters) == "" {
		return name
	}
	return quoted(name, `"`)
}

func isQuoted(token string) bool { return len(token) > 1 && (token[0] == '\'' || token[0] == '"') }

// valueOf returns the name or the text that a token stands for.
func valueOf(token string) string {
	if !isQuoted(token) {
		return strings.ToLower(token)
	}
	return strings.ReplaceAll(token[1:len(token)-1], token[:1]+token[:1], token[:1])
}

// match compares a statement with a pattern, in which a question mark stands for any name or value. It returns those values.
func match(pattern, statement []string) (values []string, matches bool) {
	if len(pattern) != len(statement) {
		return nil, false
	}
	for i, token := range statement {
		switch {
		case pattern[i] == "?" && token[0] != ':': // A token with a colon is a variable that nobody has set.
			values = append(values, valueOf(token))
		case token != pattern[i] && (isQuoted(token) || !strings.EqualFold(token, pattern[i])):
			return nil, false
		}
	}
	return values, true
}
