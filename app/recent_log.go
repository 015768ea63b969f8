package app

import (
	"strings"
	"sync"
)

// recentLog keeps the last lines of a log, for `alsbot doctor`. Each Write is
// one line.
type recentLog struct {
	mu    sync.Mutex
	lines []string
}

const (
	recentLines = 50
	recentLine  = 8 << 10 // This many bytes are enough for a stack trace.
)

func (l *recentLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := strings.TrimSuffix(string(line[:min(len(line), recentLine)]), "\n") + "\n"
	dropped := max(len(l.lines)-recentLines+1, 0)
	l.lines = append(l.lines[dropped:], text)
	return len(line), nil
}

func (l *recentLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(l.lines, "")
}
