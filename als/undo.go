package als

// wayBack offers the command that undoes a request, if there is one.
func wayBack(r Request, c Cluster, p Plan) Advice {
	var words []string
	if undo := lookup(r.Operation).Undo; undo != nil {
		words = undo(r, c, p)
	}
	if words == nil {
		return Advice{}
	}
	next := offer("To undo this, type %s.", c.command(withNode(r, words...)...))
	next.Undo = true
	return next
}

func restoreWords(p Plan) string { return "A restore took " + Duration(p.Restore) + " in rehearsal." }
