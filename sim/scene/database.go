package scene

import (
	"fmt"

	"alsbot/sim/postgres"
)

// With Options.Database, the host DatabaseHost of @web has the database Shop, which has the table Orders.
const (
	DatabaseHost = "web1"
	Shop         = "shop"
	Orders       = "orders"
)

// sourcesWithShop is WebSources with the database.
const sourcesWithShop = "    backup: {sources: [{paths: [/srv/shop]}, {postgresql: [" + Shop + "], on: " + DatabaseHost + "}]}\n"

func (s *Scene) createShop() error {
	tables := postgres.Tables{"customers": {"Ada", "Grace", "Linus"}}
	for i := range 128 {
		tables[Orders] = append(tables[Orders], fmt.Sprint("order ", i+1))
	}
	return s.Web.SetDatabase(DatabaseHost, Shop, tables)
}
