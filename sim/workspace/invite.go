package workspace

// inviteBot carries out Slack's own command /invite for the bot.
func (w *Workspace) inviteBot(userID string, ch *channel) (Ack, error) {
	if ch.dm != "" {
		return w.tell(userID, ch, "/invite is not supported in direct messages.")
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	ch.BotAbsent = false
	w.touch()
	return Ack{}, nil
}
