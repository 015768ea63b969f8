package main

import (
	"context"
	"fmt"

	"alsbot/sim/postgres"
	"alsbot/sim/scene"
)

// This file has the control that damages the shop's database, and that shows whether a restore has repaired it.

func (d *director) deleteOrders(context.Context) error {
	return d.scene.Web.PostgreSQL(scene.DatabaseHost).Update(func(all *postgres.Contents) error {
		if shop := all.Databases[scene.Shop]; shop != nil {
			shop.Tables[scene.Orders] = nil
		}
		return nil
	})
}

// ordersState counts the orders on the simulated host itself, without asking alsbot.
func (d *director) ordersState() string {
	switch all, err := d.scene.Web.Databases(scene.DatabaseHost); {
	case err != nil:
		return err.Error()
	case all[scene.Shop] == nil:
		return "no database"
	default:
		return fmt.Sprintf("%d orders", len(all[scene.Shop].Tables[scene.Orders]))
	}
}
