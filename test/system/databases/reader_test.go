//go:build full

package databases

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/test/system/hostbot"
)

// examples returns the blocks of one language on a page of docs, for the cluster @web.
func examples(t *testing.T, page, language string) (blocks []string) {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(string(text), -1) {
		blocks = append(blocks, strings.ReplaceAll(m[1], "production", "web"))
	}
	return blocks
}

// configOn returns the example of a page that begins with a key of the config.
func configOn(t *testing.T, page, key string) string {
	t.Helper()
	for _, block := range examples(t, page, "yaml") {
		if strings.HasPrefix(block, key+":") {
			return block
		}
	}
	t.Fatalf("%s has no example with %s", page, key)
	return ""
}

// siteWith starts the hosts of some options.
func siteWith(t *testing.T, o hostbot.Options) site {
	t.Helper()
	t.Parallel()
	o.Program = hostbot.Program(t)
	bot := hostbot.Start(t, o)
	return site{bot, t, bot.Nodes[0]}
}

// advised returns the part of a run's advice that matches a pattern.
func (s site) advised(r runs.Run, pattern string) string {
	s.t.Helper()
	found := regexp.MustCompile(pattern).FindString(r.Next.Text)
	if found == "" {
		s.t.Fatalf("nothing matches %s in the advice: %s", pattern, r.Next.Text)
	}
	return found
}

// quietly runs a command that has to succeed without a warning.
func (s site) quietly(command string) {
	s.t.Helper()
	if s.do(command, runs.Succeeded).Verdict.Concern {
		s.t.Errorf("%s has a warning", command)
	}
}
