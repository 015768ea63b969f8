package bot

// renderer makes messages, modals and the Home tab. It cleans all text from nodes and people.
type renderer struct {
	cleaner cleaner
	slash   string // the slash command, which is put before commands that people are told to type
}

// withSlash puts the slash command before the commands that a text tells people to type.
func (rd renderer) withSlash(s string) string { return typed(rd.slash, s) }
