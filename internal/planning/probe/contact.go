package probe

import "alsbot/internal/model"

// ContactID identifies the steps of Contact.
var ContactID = model.StepID{Key: "contact", Label: "log in"}

// Contact returns the probe that shows whether alsbot can run commands on a plain host.
func Contact(host string) model.Step {
	return ContactID.Probe(host, []string{"true"}).Tolerated().WithLimit(model.ProbeLimit)
}
