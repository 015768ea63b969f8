package grammar

import (
	"regexp"
	"strings"
)

var (
	// crontab matches what a crontab or su runs with kato: the times, su, the quote that su's command opens, and the rest.
	crontab = regexp.MustCompile(`^(?:([\d*]\S*(?:\s+[\w*/,-]+){4})\s+(?:\w+\s+)?)?(?:\S*su\s[^'"]*-c\s+(['"]))?(?:\S*/)?kato\s+(.+)$`)
	// redirection matches what only says where the output of a shell's command goes.
	redirection = regexp.MustCompile(`(?:\s+\d|\s*&?)>>?\s*(?:&\d|[^\s;&|]+)|\s*\|\s*[^|;&]+$`)
)

// Crontab returns the times of a line of a crontab, and its command of kato. The times are "" for what
// only su runs, and both for any other text. The command has no redirections. It keeps everything else, such as
// a second command after &&, so that Parse refuses what alsbot can't do.
func Crontab(text string) (times, command string) {
	m := crontab.FindStringSubmatch(strings.Map(straightQuote, unmarked(text)))
	if m == nil || m[1]+m[2] == "" {
		return "", ""
	}
	command = m[3]
	if end := strings.LastIndex(command, m[2]); m[2] != "" && end >= 0 {
		command = command[:end] + command[end+1:]
	}
	return m[1], strings.TrimRight(redirection.ReplaceAllString(command, ""), " ;&")
}
