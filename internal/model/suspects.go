package model

import (
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/machine/changelog"
)

// Suspects contains the package versions with which a machine failed, as they concern one request.
type Suspects struct {
	// Held contains the versions that the request leaves out, and Allowed the versions that it may install after a warning.
	Held    []Software `json:"held,omitempty"`
	Allowed []Software `json:"allowed,omitempty"`
	// Trials maps each allowed version that is unproven to the host that must pass with it before any other host gets it.
	Trials map[string]string `json:"trials,omitempty"`
	// Restarts contains the restarts that failed with suspect versions. Other hosts may have got those versions from another installer.
	Restarts []baseline.FailedRestart `json:"restarts,omitempty"`
	// Unpins is true if Held alone decides what is left out, even if an undo pinned further versions out on a host.
	Unpins bool `json:"unpins,omitempty"`
}

// FactHeldBack is the key of the fact that lists the suspect versions which a plan leaves out.
const FactHeldBack = "os-first:suspect"

// Undoable is what an earlier run installed, for a request to undo that run.
type Undoable struct {
	Ended time.Time
	// Hosts contains what the run was to install on each host that it reached, by the host's present name. If a version replaced
	// a suspect version, Old is the version before the suspect one.
	Hosts map[string][]changelog.Package
	// Unreached contains the same for the hosts on which the run only kept the old packages. Another installer may have updated them.
	Unreached map[string][]changelog.Package
	// Blame contains the services that other hosts lost with the run's versions, and the packages that own those services.
	Blame machine.Blame
	// Sites contains the sites that answered on each of those hosts when the run began. Apps contains the services behind the sites
	// that were lost in the run.
	Sites map[string]baseline.Sites
	Apps  []string
	// Gone contains, by host, the suspect versions that are known to be no longer installed.
	Gone map[string][]string
	// Own contains the packages of the named run alone, without those of the runs before it.
	Own map[string][]changelog.Package
	// Sources contains what the changelogs of those packages name.
	Sources []changelog.SourceVersion
	// FailedHosts contains the hosts that failed in the run, and are still out of service.
	FailedHosts map[string]machine.Blame
	// Serving contains, by host, the web servers of the lost sites, and the services that may be behind those sites. It has an entry
	// for each host whose comparison with its baseline found any loss.
	Serving map[string][]string
	// Automatic is true if alsbot requested the undo by itself. It is also set for the patch that puts such an undo's versions back.
	Automatic bool
	// Last is the cluster's last run that installed packages, if that isn't the named run.
	Last string
}
