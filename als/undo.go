package als

// undoes has the operation that takes back what another one did, with the same arguments.
var undoes = map[string]string{opStopName: opStartName, "maintenance on": "maintenance off", opInstallName: opRevertName,
	opRoleAddName: opRoleRemoveName}

// wayBack offers the command that undoes a request, if there is one. kato reverts all patches or
// one, so an installation of several has none. ALS 1.0 reverts nothing.
func wayBack(r Request, c Cluster, p Plan) Advice {
	back, args := undoes[r.Operation], r.Args
	if r.Operation == opInstallName {
		args = installs(p)
	}
	if back == "" || r.Operation == opInstallName && (len(args) != 1 || c.Generation == ALS10) {
		return Advice{}
	}
	next := offer("To undo this, type %s.", c.command(withNode(r, append([]string{back}, args...)...)...))
	next.Undo = true
	return next
}

func restoreWords(p Plan) string { return "A restore took " + Duration(p.Restore) + " in rehearsal." }
