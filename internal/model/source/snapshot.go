package source

import (
	"regexp"
	"strings"
	"time"
)

// This file describes the backups of incremental sources. restic stores their data, and alsbot's own file is only a receipt.

// HostMark stands for a host's name in the address of a repository.
const HostMark = "{HOST}"

// RepositoryOn returns the address of an incremental source's repository for one host, without a password.
func (s Source) RepositoryOn(host string) string {
	return strings.ReplaceAll(s.Repository, HostMark, host)
}

var loginWithPassword = regexp.MustCompile(`://[^/@]*:[^/@]*@`)

// WithoutLogin returns the address of a repository as people may see it: without a user name and password.
func WithoutLogin(address string) string { return loginWithPassword.ReplaceAllString(address, "://") }

// LocalRepository returns the directory of a repository that is on its host, or on a share there. Otherwise it returns "".
func LocalRepository(address string) string {
	if dir := strings.TrimPrefix(address, "local:"); strings.HasPrefix(dir, "/") {
		return strings.TrimSuffix(dir, "/")
	}
	return ""
}

// ResticSecret returns the name of the secret that contains the variables which open a host's repository.
func ResticSecret(cluster, host string) string { return resticSecret + cluster + "/" + host }

// OwnerOfSecret is the reverse of ResticSecret. It reports false for the name of any other secret.
func OwnerOfSecret(name string) (cluster, host string, ok bool) {
	rest, isOfRestic := strings.CutPrefix(name, resticSecret)
	cluster, host, _ = strings.Cut(rest, "/")
	return cluster, host, isOfRestic
}

const resticSecret = "backup.restic of @"

// ReceiptEnding is the end of the name of a receipt.
const ReceiptEnding = ".restic"

// RepositoryScheme stands before the address of a repository among the locations of a backup.
const RepositoryScheme = "restic:"

// Snapshot is one backup in a repository of restic. Before the backup is taken, only its Repository is set.
type Snapshot struct {
	// Repository is only for people. alsbot opens no other repository than the one in the config.
	Repository   string `json:"repository"`
	RepositoryID string `json:"repository_id,omitempty"`
	ID           string `json:"id,omitempty"`
	// Bytes is the size of the files.
	Bytes int64 `json:"bytes,omitempty"`

	// State is what alsbot last found in the repository, and Since is when that state began.
	State State     `json:"state,omitempty"`
	Since time.Time `json:"since,omitzero"`
	// Read is what the backup's last rehearsal read. Flaw is the data that showed damage, and is read until it is repaired.
	Read Portion `json:"read,omitempty"`
	Flaw Portion `json:"flaw,omitempty"`

	// Each backup passes these facts about its repository on to the next. PruneAt is zero while no space waits to be freed.
	PruneAt     time.Time `json:"prune_at,omitzero"`
	OnlyAppends bool      `json:"only_appends,omitempty"`
	// UncheckedSince is the time of the first of the backups in a row after which the repository couldn't be checked, or zero.
	UncheckedSince time.Time `json:"unchecked_since,omitzero"`
}

// State says whether a snapshot is still in its repository, and can be trusted.
type State string

// The states of a snapshot.
const (
	InRepository State = ""
	Unreachable  State = "unreachable" // The repository couldn't be opened.
	Flawed       State = "damaged"     // The repository failed a check, so any of its snapshots may lack data.
	Vanished     State = "missing"     // The repository no longer lists the snapshot.
	Elsewhere    State = "elsewhere"   // The config names another repository now.
	Released     State = "released"    // Retention dropped the snapshot, and alsbot asked restic to forget it.
)

// MayExist reports whether the config's repository contains the snapshot, as far as alsbot knows. It is false for nil.
func (s *Snapshot) MayExist() bool {
	if s == nil {
		return false
	}
	return s.State == InRepository || s.State == Unreachable || s.State == Flawed
}

// SnapshotOf returns the snapshot of a recorded part. It returns nil for a nil part, an ordinary file, or a snapshot that is only planned.
func SnapshotOf(p *Part) *Snapshot {
	if p == nil || p.Snapshot == nil || p.Snapshot.ID == "" {
		return nil
	}
	return p.Snapshot
}

// Portion is a part of a repository's data, in the form of restic's --read-data-subset. The zero value is no data.
type Portion string

// AllData is the whole repository.
const AllData Portion = "1/1"

// NextQuarter returns the quarter that is read after a portion. The first quarter follows the last one, and any other portion.
func (p Portion) NextQuarter() Portion {
	switch p {
	case "1/4":
		return "2/4"
	case "2/4":
		return "3/4"
	case "3/4":
		return "4/4"
	default:
		return "1/4"
	}
}

// Words names the portion in a sentence.
func (p Portion) Words() string {
	if quarter, ok := strings.CutSuffix(string(p), "/4"); ok {
		return "quarter " + quarter + " of the data"
	}
	return "all data"
}
