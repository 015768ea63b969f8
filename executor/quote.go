package executor

import (
	"errors"
	"fmt"
	"strings"
)

// Quote returns argv as one line that a POSIX shell reads back as the same words. Every argument that reaches a shell goes through it.
// Quote puts every word in single quotes, even a harmless word, so it can't misjudge a word. argv must contain no NUL, which Run and
// Exec refuse.
func Quote(argv []string) string {
	size := 0
	for _, arg := range argv {
		size += len(arg) + len(`'' `)
	}

	var b strings.Builder
	b.Grow(size)
	for i, arg := range argv {
		if i > 0 {
			b.WriteByte(' ')
		}
		b.WriteByte('\'')
		b.WriteString(strings.ReplaceAll(arg, `'`, `'\''`))
		b.WriteByte('\'')
	}

	return b.String()
}

// anyShell wraps a script for /bin/sh in a command line that every login shell reads alike. csh, tcsh and fish have other rules for
// quotes, backslashes, exclamation marks and line ends, so the line contains none of these inside its quotes. A shell that can't read
// the line runs no part of it.
//
// Each line of the script becomes an argument, and sh joins the arguments with the line end that is the third character of its IFS.
func anyShell(script string) string {
	if strings.ContainsFunc(script, shellMayConvert) {
		return inOctal(script)
	}
	return `exec /bin/sh -c '[ ${#IFS} = 3 ] && IFS=${IFS#??} && eval "unset IFS; $*"' alsb '` + outsideQuotes.Replace(script) + `'`
}

// shellMayConvert reports whether a login shell might change r: a character beyond printable ASCII, except for a line end or a tab.
func shellMayConvert(r rune) bool {
	if r == '\n' || r == '\t' {
		return false
	}
	return r < ' ' || r >= 0x7f
}

// outsideQuotes moves the characters that shells read differently out of the single quotes, and begins a new argument at each line end.
var outsideQuotes = strings.NewReplacer(`'`, `'\''`, `\`, `'\\'`, `!`, `'\!'`, "\n", `' '`)

// inOctal wraps a script for /bin/sh in a command line that every login shell reads alike, even if the script has non-ASCII or control
// bytes. It writes these bytes, and those that shells quote differently, as octal escapes. printf decodes them on the node, which costs
// one more process there.
func inOctal(script string) string {
	var b strings.Builder
	b.Grow(len(script) + len(script)/4)
	b.WriteString(`exec /bin/sh -c 'eval "$(printf %b "$1")"' alsb '`)

	for i := range len(script) {
		c := script[i]
		isPrintable := c >= ' ' && c < 0x7f
		isSpecial := c == '\'' || c == '\\' || c == '!'
		if !isPrintable || isSpecial {
			fmt.Fprintf(&b, `\0%03o`, c)
		} else {
			b.WriteByte(c)
		}
	}

	b.WriteByte('\'')
	return b.String()
}

// checkArgv refuses an argv that no shell can run unchanged.
func checkArgv(argv []string) error {
	if len(argv) == 0 || argv[0] == "" {
		return errors.New("the command is empty")
	}
	if strings.HasPrefix(argv[0], "-") {
		return errors.New("the command begins with a dash")
	}

	for _, arg := range argv {
		if strings.ContainsRune(arg, 0) {
			return errors.New("the command holds a NUL byte")
		}
	}

	return nil
}
