package firstconfig

// These are the files of the service.
const (
	Directory       = "/etc/alsbot"
	ConfigFile      = Directory + "/config.yaml"
	EnvironmentFile = Directory + "/environment"
	Ed25519File     = Directory + "/id_ed25519"
	ECDSAFile       = Directory + "/id_ecdsa"
	KnownHostsFile  = Directory + "/known_hosts"
	StoreFile       = "/var/lib/alsbot/alsbot.db"
	SocketFile      = "/run/alsbot/alsbot.sock"
)

// Each of these files contains one secret, so that the config itself can be shown.
const (
	OfApp       = Directory + "/app_token"
	OfBot       = Directory + "/bot_token"
	OfMail      = Directory + "/mail_url"
	OfPing      = Directory + "/ping_url"
	OfS3Account = Directory + "/s3_access_key"
	OfS3        = Directory + "/s3_secret_key"
	OfRestic    = Directory + "/restic_password"
	OfAge       = Directory + "/backup.key"
)
