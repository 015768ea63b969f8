package backups

// ChooseEncryption returns the advice to decide whether files are encrypted, with the config's line for each choice. where names the
// section of the config that gets the line.
func ChooseEncryption(where string) string {
	return "Run `alsbot setup --encrypt`, or add one of these lines to " + where + " in the config: " +
		"`age_recipients: [age1…]` with a key from `age-keygen`, or `encrypt: false`."
}
