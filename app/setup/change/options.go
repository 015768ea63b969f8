package change

import (
	"alsbot/app/setup/firstconfig"
	"alsbot/internal/backup/capacity"
	"alsbot/internal/model/coverage"
)

// Options are the changes that one call of setup asks for. A zero field changes nothing.
type Options struct {
	// Servers are added to the config, unless it has them. Cluster names the cluster for the new servers.
	Servers []Server
	Cluster string
	Remove  []string

	Staging, Ignore, Paths Names
	// Seen contains the data of the known hosts that Ignore or Paths apply to, or that may have stacks for staging. Unlike Servers,
	// these hosts get no sources for other data.
	Seen map[string]coverage.Survey
	// Merges replaces the single sources in Result.Mergeable by sources for a whole directory or stack.
	Merges bool

	Restic *Restic

	Copies string
	Bucket *Bucket
	// Exports contains HOST:PATH for each host from which the directory for copies is mounted.
	Exports []string
	// Encrypt is a new age identity. It is used unless the service already has one. NoEncrypt allows unencrypted copies.
	Encrypt   string
	NoEncrypt bool
	// KeysUnsaved lets the new identity take effect before it is saved elsewhere. KeysSaved confirms that the keys are saved.
	KeysUnsaved, KeysSaved bool

	Zone string
	// Patch is a cron line, or "" for never. All says whether the schedules install all updates.
	Patch *string
	All   *bool
	// UpdateStacks is a cron line, or "" for never.
	UpdateStacks *string

	Slack   *Slack
	NoSlack bool
	Mail    *Mail
	Ping    *Ping

	NewKey bool

	// IsBare is true for a call without hosts and flags. Such a call adds the usual schedules that the config lacks for its stacks.
	IsBare bool
	// IsUnattended is true if nobody reads the difference before it is applied.
	IsUnattended bool
}

// Server is a server with what its inspection found.
type Server struct {
	firstconfig.Server
	Data  coverage.Survey
	Scale capacity.Scale
	// IsOwn is true for the alsbot host. IsLocal is true if setup inspected it without SSH,
	// and so creates the service's login there as root.
	IsOwn, IsLocal bool
	// MayRebootSelf is true for the host that was named as localhost.
	MayRebootSelf bool
	// HasUnattended is true if unattended-upgrades is on.
	HasUnattended bool
	// LacksZstd is true if the host would have to compress its backups with gzip.
	LacksZstd bool
	// Vendors contains the origins of the host's apt archives, except for those of its distribution.
	Vendors []string
}

// Names is a change to a list of names. Clears empties the list, before Adds are added.
type Names struct {
	Clears bool
	Adds   []string
}

// Bucket says how the storage of a bucket is reached. Without keys, alsbot uses the machine's role.
type Bucket struct{ Endpoint, AccessKey, SecretKey string }

// Slack contains the tokens, the channel, and the people who may request and approve changes.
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

// Ping is a monitor that a schedule pings. An empty URL removes the monitor. IsPrivate is true if its address isn't a public one.
type Ping struct {
	URL       string
	IsPrivate bool
}
