package workspace

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// Message is a copy of one message.
type Message struct {
	Channel   string
	TS        string
	Thread    string // the parent's TS, if it is a reply
	User      string // the author
	To        string // the only reader, if it is ephemeral
	Fallback  string // the text field, for notifications and screen readers
	Blocks    json.RawMessage
	Edits     int
	Broadcast bool // a reply that the channel shows too
	Files     []File

	names *directory
	read  *reading // of Blocks
}

// reading is what a person sees of blocks. Tests that wait read all messages at every change, so the copies of a
// message share one.
type reading struct {
	blocks  json.RawMessage
	text    func() string
	buttons func() []string
}

// read returns the reading of blocks: last, if it is of the same blocks.
func (d *directory) read(blocks json.RawMessage, last *reading) *reading {
	if last != nil && bytes.Equal(last.blocks, blocks) {
		return last
	}
	return &reading{
		blocks: blocks,
		text:   sync.OnceValue(func() string { return d.renderBlocks(blocks) }),
		buttons: sync.OnceValue(func() (labels []string) {
			for _, e := range elements(blocks) {
				if e.kind() == "button" {
					labels = append(labels, e.label())
				}
			}
			return labels
		}),
	}
}

// File is a shared file.
type File struct {
	ID      string
	Name    string
	Title   string
	Content []byte
}

// Text returns the message as a person reads it: blocks line by line with
// buttons in square brackets, or the fallback text if there are no blocks.
func (m Message) Text() string {
	var text string
	if len(m.Blocks) > 0 {
		text = m.names.read(m.Blocks, m.read).text()
	} else {
		text = m.names.plain(m.Fallback)
	}
	for _, f := range m.Files {
		text = strings.TrimPrefix(text+"\n(file "+f.Name+")", "\n")
	}
	return text
}

// Buttons returns the labels of the message's buttons.
func (m Message) Buttons() []string {
	return slices.Clone(m.names.read(m.Blocks, m.read).buttons())
}

func (w *Workspace) export(m *message) Message {
	m.read = w.names.read(m.blocks, m.read)
	out := Message{
		Channel: m.channel, TS: m.ts, Thread: m.thread, User: m.user, To: m.to, Fallback: m.text, Blocks: slices.Clone(m.blocks),
		Edits: m.edits, Broadcast: m.broadcast, names: w.names, read: m.read,
	}
	for _, f := range m.files {
		out.Files = append(out.Files, File{ID: f.id, Name: f.name, Title: f.title, Content: slices.Clone(f.content)})
	}
	return out
}

// Restore puts back messages of an earlier workspace: their buttons can be pressed, and the
// app can change them. Files aren't restored.
func (w *Workspace) Restore(messages []Message) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, m := range messages {
		ch := w.channels[m.Channel]
		if ch == nil {
			ch = w.direct("U" + strings.TrimPrefix(m.Channel, "D"))
		}
		ch.messages = append(ch.messages, &message{
			channel: m.Channel, ts: m.TS, thread: m.Thread, user: m.User, to: m.To, text: m.Fallback, blocks: slices.Clone(m.Blocks),
			edits: m.Edits, broadcast: m.Broadcast, rev: w.touch(),
		})
	}
}

func (w *Workspace) pick(channelID string, want func(*message) bool) []Message {
	w.mu.Lock()
	defer w.mu.Unlock()
	ch := w.channels[channelID]
	if ch == nil {
		return nil
	}
	var out []Message
	for _, m := range ch.messages {
		if !m.deleted && want(m) {
			out = append(out, w.export(m))
		}
	}
	return out
}

// Messages returns what everyone in the channel sees, including replies,
// oldest first.
func (w *Workspace) Messages(channelID string) []Message {
	return w.pick(channelID, func(m *message) bool { return m.to == "" })
}

// Thread returns a message and its replies.
func (w *Workspace) Thread(channelID, ts string) []Message {
	return w.pick(channelID, func(m *message) bool { return m.to == "" && (m.ts == ts || m.thread == ts) })
}

// Ephemerals returns what only userID sees in the channel, oldest first.
func (w *Workspace) Ephemerals(userID, channelID string) []Message {
	return w.pick(channelID, func(m *message) bool { return m.to == userID })
}

// Direct returns the ID of the conversation between the bot and userID, even
// an empty one.
func (w *Workspace) Direct(userID string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.direct(userID).ID
}

// Transcript returns everything in a channel as text and marks what only one
// person sees. It is for the messages of failing tests.
func (w *Workspace) Transcript(channelID string) string {
	var b strings.Builder
	for _, m := range w.pick(channelID, func(*message) bool { return true }) {
		indent := ""
		if m.Thread != "" {
			indent = "    "
		}
		fmt.Fprintf(&b, "%s%s", indent, w.names.user(m.User))
		if m.To != "" {
			fmt.Fprintf(&b, " (only to %s)", w.names.user(m.To))
		}
		if m.Edits > 0 {
			fmt.Fprintf(&b, " (edited %d×)", m.Edits)
		}
		fmt.Fprintf(&b, ": %s\n", strings.ReplaceAll(m.Text(), "\n", "\n  "+indent))
	}
	if b.Len() == 0 {
		return "(nothing)"
	}
	return b.String()
}

// Draft returns a message of the bot with these blocks (JSON text) without
// posting it, to show how the blocks read.
func (w *Workspace) Draft(blocks string) Message {
	return Message{User: BotUser, Blocks: json.RawMessage(blocks), names: w.names}
}
