package notify

import (
	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
)

// shown prepares a stored notification for sending by mail, webhook or ping. alsbot's access rules don't apply to its readers, and masking
// can't catch every secret. So the result quotes nothing that a host printed, and instead names the command that shows the output.
func (nf *Notifier) shown(n runs.Notification) runs.Notification {
	stored := n
	n.Text = printed.WithoutQuotations(n.Text)
	n.Detail = printed.WithoutQuotations(n.Detail)
	n.Report = printed.WithoutQuotations(n.Report)

	hint := ""
	if lostQuotations := n != stored; lostQuotations || n.HasOutput {
		hint = nf.whereToRead(n)
	}

	n.Text = shorten(nf.Clean(n.Text))
	if n.Report != "" { // A report has its own date.
		n.Report = nf.CleanLines(n.Report)
		if hint != "" {
			n.Report += "\n" + hint + "\n"
		}
		return n
	}

	n.Detail = nf.CleanLines(n.Detail)
	if isPing := n.Signal != ""; isPing {
		return n
	}

	n.Text += runs.AsOf(n.At)
	if hint != "" {
		n.Text += " " + hint
	}
	return n
}

// whereToRead returns the sentence with the command that shows what a notification leaves out.
func (nf *Notifier) whereToRead(n runs.Notification) string {
	command := "problems"
	if n.Run != "" {
		command = "run " + n.Run
	}

	if !nf.Config.HasSlack() {
		return "For details, run `alsbot " + command + "` on the alsbot host."
	}
	return "For details, type `" + command + "`."
}
