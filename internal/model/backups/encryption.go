package backups

// ChooseEncryption returns the sentences with both lines that settle whether files are encrypted. where names their place in the config.
func ChooseEncryption(where string) string {
	return "Run `alsbot setup --encrypt`, or add one of these lines to " + where + " in the config: " +
		"`age_recipients: [age1…]` with a key from `age-keygen`, or `encrypt: false`."
}
