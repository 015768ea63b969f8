package setup

import (
	"context"
	"slices"

	"alsbot/app/setup/change"
	"alsbot/app/setup/service"
	"alsbot/internal/text/prose"
)

// hostsLackingZstd returns the hosts that setup has just inspected, and that have no zstd.
func (s *Setup) hostsLackingZstd() (names []string) {
	for _, h := range s.preview.Config.Hosts {
		lacksZstd := func(server change.Server) bool { return server.ID() == h.ID() && server.LacksZstd }
		if slices.ContainsFunc(s.options.Servers, lacksZstd) {
			names = append(names, h.Name)
		}
	}
	return names
}

// installZstd installs zstd where it is missing. A failure on a host is shown, but is no error, because that host can use gzip.
func (s *Setup) installZstd(ctx context.Context) error {
	hosts := s.hostsLackingZstd()
	if len(hosts) == 0 {
		return nil
	}

	s.Show("\nInstalling zstd on " + prose.List(hosts) + ".")
	failures, err := service.InstallZstd.Run(ctx, hosts)
	if err != nil || len(failures) == 0 {
		return err
	}

	s.Say(append(failures, "Until then, its backups use gzip.")...)
	return nil
}
