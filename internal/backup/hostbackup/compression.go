package hostbackup

import (
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
)

// This file is about hosts with and without the program zstd.

var (
	installZstdScript = nodescript.Load("backup/install_zstd.sh")
	probeInstallZstd  = model.StepID{Key: "zstd-install", Label: "install zstd"}

	installZstd = model.Advise("To install zstd, run %s there.", model.Typed("sudo apt-get install zstd"))
)

// InstallZstd returns the command with which setup installs zstd on a host. WhyNotInstalled explains its result.
func InstallZstd(c model.Cluster, host string) model.Step {
	argv := newHostRun(c, host).argv(installZstdScript, source.Part{})
	return probeInstallZstd.Probe(host, argv).WithLimit(15 * time.Minute)
}

// WhyNotInstalled says why the command of InstallZstd failed, and what to do about that.
func WhyNotInstalled(res model.Result) model.Finding {
	why := blockerOf(res)
	return model.Finding{Level: model.Warn, Text: why.why, Fix: why.fix}
}

// compression returns the compression that the host's new backups get.
func (h host) compression() source.Compression {
	if h.hasZstd {
		return source.Zstd
	}
	return source.Gzip
}

// blockerOfReading says why the host can't read a backup, or the accounts that go with it. It returns the zero value if the host can.
func (h host) blockerOfReading(c model.Cluster, a backups.Archive) blocker {
	if h.hasZstd || a.Source == nil {
		return blocker{}
	}

	files := append(AccountsOf(c.History.Archives, a), a)
	needsZstd := slices.ContainsFunc(files, func(file backups.Archive) bool { return source.CompressionOf(file.Path) == source.Zstd })
	if !needsZstd {
		return blocker{}
	}
	return blocker{"the backup is compressed with zstd, which " + h.host + " lacks", installZstd}
}

// requireZstd stops the plan of a restore or of a rehearsal if its host can't read one of the backups. All series of such a plan are
// for one host. rs contains the result of that host's inspection.
func requireZstd(p *model.Plan, c model.Cluster, rs model.Results) {
	if isStopped(*p) || len(p.Series) == 0 {
		return
	}

	h := readHost(c, p.Series[0].Node, rs)
	for _, work := range p.Series {
		a, err := archives.Recorded(c, work.Backup)
		if err != nil { // Nothing is loaded for this series.
			continue
		}

		if why := h.blockerOfReading(c, a); why.isSet() {
			p.Findings.StopAt(h.host, why.why, why.fix)
			return
		}
	}
}
