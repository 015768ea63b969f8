package als

import "time"

// Words for a request that is to start later.

// TitleTime returns a start time for a title, in the cluster's zone: "Sat 2 Jan 02:00 CET".
func (c Cluster) TitleTime(t time.Time) string {
	return t.In(c.location()).Format("Mon 2 Jan 15:04 MST")
}

// NothingYet explains a request for later whose plan has nothing to do at present, such as a start behind a planned stop.
func NothingYet(r Request, p Plan) string {
	now, then := "Nothing to do now: "+p.Nothing, "runs the command if there is something to do"
	is, them, are := "The roles are", "them", "they are"
	if len(r.Args) == 1 {
		is, them, are = r.Args[0]+" is", "it", "it is"
	}
	switch op := lookup(r.Operation); {
	case op.RoleAction == StartsRoles:
		now, then = is+" running now", "starts "+them+" if "+are+" stopped"
	case op.RoleAction == StopsRoles:
		now, then = is+" stopped now", "stops "+them+" if "+are+" running"
	case op.SetsMode == "on":
		now, then = "Maintenance mode is on now", "turns it on if it is off"
	case op.SetsMode == "off":
		now, then = "Maintenance mode is off now", "turns it off if it is on"
	}
	return now + ". alsbot checks again at that time, and " + then + "."
}
