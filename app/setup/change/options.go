package change

import (
	"alsbot/app/setup/firstconfig"
	"alsbot/internal/backup/capacity"
	"alsbot/internal/model/coverage"
)

// Options are what one call of setup wants of the config. A zero field changes nothing.
type Options struct {
	// Servers join the config, unless it has them. Cluster names the cluster for the new ones.
	Servers []Server
	Cluster string
	Remove  []string

	Staging, Ignore, Paths Names
	// Seen has the data of the known hosts that Ignore or Paths are about. Those hosts get no other source by that.
	Seen map[string]coverage.Survey
	// Merges replaces the single sources of Result.Mergeable by those that follow the server.
	Merges bool

	Restic *Restic

	Copies string
	Bucket *Bucket
	// Exports has HOST:PATH for each host on whose disk the copies are.
	Exports []string
	// Encrypt has a new age identity. It is used unless the service has one. NoEncrypt allows plain copies.
	Encrypt   string
	NoEncrypt bool
	// KeysUnsaved lets that identity take effect before it is saved elsewhere. KeysSaved confirms that it is.
	KeysUnsaved, KeysSaved bool

	Zone string
	// Patch is a cron line, or "" for never. All says whether the schedules install all updates.
	Patch *string
	All   *bool

	Slack   *Slack
	NoSlack bool
	Mail    *Mail
	Ping    *Ping

	NewKey bool

	// IsUnattended is true if nobody reads the difference before it is applied.
	IsUnattended bool
}

// Server is a server with what a look has found there.
type Server struct {
	firstconfig.Server
	Data  coverage.Survey
	Scale capacity.Scale
	// IsOwn is true for the alsbot host. IsLocal is true if setup has looked at it without SSH, and gives the service its login as root.
	IsOwn, IsLocal bool
	// MayRebootSelf is true for the host that was named as localhost.
	MayRebootSelf bool
	HasUnattended bool
	// Vendors has the origins of the host's archives that aren't its distribution's.
	Vendors []string
}

// Names changes a list.
type Names struct {
	Clears bool
	Adds   []string
}

// Bucket says how the storage of a bucket is reached. Without keys, alsbot uses the machine's role.
type Bucket struct{ Endpoint, AccessKey, SecretKey string }

// Slack has the tokens, the channel, and the people who may request and approve.
type Slack struct {
	AppToken, BotToken, APIURL string
	Channel                    Named
	People                     []Named
	// Login is the account of the first person on the alsbot host.
	Login string
}

// Named is a channel, a person or a group in Slack.
type Named struct{ ID, Name string }

// IsAlone reports whether there is nobody else who could approve.
func (s Slack) IsAlone() bool { return len(s.People) == 1 }

// Ping is the URL of a monitor, or "" for none.
type Ping struct {
	URL       string
	IsPrivate bool
}
