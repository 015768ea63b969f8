package housekeeping

import "context"

// CheckNow checks contact and roles of the first cluster once.
func (u *Housekeeper) CheckNow(ctx context.Context) error {
	return u.checkCluster(ctx, u.cfg.Clusters[0])
}

// StopsRole is stopsRole.
var StopsRole = stopsRole
