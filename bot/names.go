package bot

import "alsbot/config"

// Masked makes text of several lines safe to show. It masks these secrets, and whatever looks like a secret.
func Masked(text string, secrets ...config.Secret) string { return newCleaner(secrets...).text(text) }
