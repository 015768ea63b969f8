package probe

import "alsbot/internal/kernel"

// ContactID identifies the steps of Contact.
var ContactID = kernel.StepID{Key: "contact", Label: "log in"}

// Contact returns the probe that shows whether alsbot can run commands on a plain host.
func Contact(host string) kernel.Step {
	return ContactID.Probe(host, []string{"true"}).Tolerated().WithLimit(kernel.ProbeLimit)
}
