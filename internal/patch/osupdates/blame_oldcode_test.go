package osupdates

import (
	"strings"
	"testing"

	"alsbot/internal/machine/baseline"
)

func TestOnlyARestartCanHaveLoadedNewCode(t *testing.T) {
	check := baseline.Check{Restarted: []string{"ssh.service", "php-fpm.service"}, Relapsed: true,
		Lost: []baseline.Loss{{Kind: baseline.Crashing, Name: "php-fpm.service"}, {Kind: baseline.Failed, Name: "worker.service"}}}
	for lost, want := range map[string]string{
		"shop.example.site": "php-fpm.service", "php-fpm.service": "php-fpm.service", "worker.service": "", "db.container": "",
	} {
		if got := strings.Join(restartsBehind(lost, check), " "); got != want {
			t.Errorf("%s is lost by the restart of %q, want %q", lost, got, want)
		}
	}
}
