package promotion

import (
	"strings"
	"testing"

	"alsbot/sim/node"
)

var withUntestable = strings.Replace(routine, "2 days", "2 days --with-untestable", 1)

// hostHas gives a host its packages.
func (w week) hostHas(host string, packages ...node.Package) {
	w.must(w.Web.SetPackages(host, packages))
}

func TestAPackageThatStagingLacksGoesOutAfterItsTime(t *testing.T) {
	playWeek(t, strings.TrimPrefix(withUntestable, nightly), withoutWatch, "", func(w week) {
		w.hostHas("web2", update("redis", "1", "2"), update("vendor", "1", "2"), update("curl", "1", "2"))
		w.until("Wed 03:30")
		w.See(`Nothing was installed.*redis, vendor \(offered for less than 2 days\)`)
		w.hostHas("web2", update("redis", "1", "2"), update("vendor", "1", "3"), update("curl", "1", "2"))
		w.until("Wed 03:30")
		w.approveWeekly("Install redis on.*redis goes out untested, because @staging lacks it")
		if text := w.Transcript(); strings.Contains(text, "Running on @staging") {
			t.Errorf("staging runs none of it:\n%s", text)
		}
		w.Web.SetDown("web1", true)
		w.until("Thu 04:00")
		w.productionHas("redis", "2")
		w.productionHas("vendor", "1")
		w.productionHas("curl", "1")
		w.refused("os patch --with-untestable @production", "needs --tested-on")
	})
}

func TestAPackageThatStagingLacksFollowsTheOthersOfItsSource(t *testing.T) {
	playWeek(t, strings.TrimPrefix(withUntestable, nightly), withoutWatch, "", func(w week) {
		libpq := update("libpq5", "1", "2")
		libpq.Source = "postgresql-15"
		w.hostHas("web1", libpq)
		w.hostHas("web2", libpq, update("postgresql-15", "1", "2"), update("redis", "1", "2"))
		w.installsNothing("os patch postgresql-15 --tested-on staging --with-untestable @production", "needs an untested package")
		w.do("os patch @staging")
		w.until("Wed 03:30")
		w.approveWeekly("postgresql-15, redis go out untested")
		w.hostHas("web1", libpq) // Somebody has put the old version back.
		w.until("Thu 04:00")
		w.productionHas("redis", "2")
		w.productionHas("postgresql-15", "1")
		w.productionHas("libpq5", "1")
	})
}
