package model

import (
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/machine/changelog"
)

// Suspects has the package versions with which a machine has failed, as they concern one request.
type Suspects struct {
	// Held has the versions that the request leaves out, and Allowed those that it may install after a warning.
	Held    []Software `json:"held,omitempty"`
	Allowed []Software `json:"allowed,omitempty"`
	// Trials has those of the allowed versions that are unproven, each with the host that must pass with it before any other gets it.
	Trials map[string]string `json:"trials,omitempty"`
	// Restarts has the restarts that have failed with suspect versions, which other hosts may have got from another installer.
	Restarts []baseline.FailedRestart `json:"restarts,omitempty"`
	// Unpins is true if Held alone decides, whatever an undo has pinned out on a host.
	Unpins bool `json:"unpins,omitempty"`
}

// FactHeldBack is the key of the fact that lists the suspect versions which a plan leaves out.
const FactHeldBack = "os-first:suspect"

// Undoable is what an earlier run has installed, for a request to undo it.
type Undoable struct {
	Ended time.Time
	// Hosts has what the run was to install on each host that it has reached, by the host's present name. If a version has replaced
	// a suspect one, Old is the version before that.
	Hosts map[string][]changelog.Package
	// Unreached has the same for the hosts on which it has only kept the old packages. Another installer may have updated those.
	// Blame has the services that the run's versions have cost other hosts, and their owners.
	Unreached map[string][]changelog.Package
	Blame     machine.Blame
	// Sites has the sites that answered on each of those hosts when the run began. Apps has the services behind the sites that it has lost.
	Sites map[string]baseline.Sites
	Apps  []string
	// Gone has the suspect versions that are known to have left each host.
	Gone map[string][]string
	// Own has the packages of the named run alone, without those of the runs before it.
	Own map[string][]changelog.Package
	// Sources has what the changelogs of those packages name.
	Sources []changelog.SourceVersion
	// FailedHosts has the hosts that have failed in the run, and are still out of service.
	FailedHosts map[string]machine.Blame
	// Serving has, by host, the web servers of the lost sites, and the services that may be behind those sites. It has an entry for each
	// host whose comparison has found any loss.
	Serving map[string][]string
	// Automatic is true if alsbot has requested the undo by itself. It is also set for the patch that puts such an undo's versions back.
	Automatic bool
	// Last is the cluster's last run that has installed packages, if that is another one.
	Last string
}
