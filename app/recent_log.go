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
	maxRecentLines     = 50
	maxRecentLineBytes = 8 << 10 // This many bytes are enough for a stack trace.
)

// Write keeps one line, shortened if necessary, and drops the oldest line if the log is full.
func (l *recentLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	shortened := string(line[:min(len(line), maxRecentLineBytes)])
	text := strings.TrimSuffix(shortened, "\n") + "\n"
	dropped := max(len(l.lines)-maxRecentLines+1, 0)
	l.lines = append(l.lines[dropped:], text)
	return len(line), nil
}

func (l *recentLog) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(l.lines, "")
}
