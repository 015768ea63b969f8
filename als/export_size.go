package als

import "time"

var probeWritten = stepID{"written", "measure the archive"}

// SizeProbe returns a read that prints the size, in bytes, of the archive that the step is writing. It returns false for a
// step that writes none. The read ends with another status than 0 until kato has created the file.
func (s Step) SizeProbe() (Step, bool) {
	if s.ResultKey() != stepExport.key || len(s.Argv) == 0 {
		return Step{}, false
	}
	return probeWritten.probe(s.Node, []string{"stat", "-c", "%s", "--", s.Argv[len(s.Argv)-1]}).within(10 * time.Second), true
}
