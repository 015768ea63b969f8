package outbox

import "testing"

func TestALateUploadThatSucceedsIsNotGivenUp(t *testing.T) {
	t.Parallel()
	last := attempt{counts: &attemptCounts{failed: maxAttempts}}
	if last.givesUpUpload(nil) {
		t.Error("the file is reported as lost although Slack took it")
	}
}
