package runjson

import (
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// This file converts what is known of the images of Compose stacks.

// Images contains what a run saw of the stacks at its end, and which images it changed.
type Images struct {
	Hosts   []HostImages  `json:"hosts"`
	Changes []ImageChange `json:"changes,omitempty"`
}

// HostImages contains the services of one host's stacks.
type HostImages struct {
	Node     string         `json:"node"`
	Unknown  string         `json:"unknown,omitempty"`
	Services []ServiceImage `json:"services"`
}

// ServiceImage is the image of one service.
type ServiceImage struct {
	Stack   string    `json:"stack"`
	Service string    `json:"service"`
	Tag     string    `json:"tag"`
	State   string    `json:"state"`
	Digest  string    `json:"digest,omitempty"`
	Version string    `json:"version,omitempty"`
	Latest  string    `json:"latest,omitempty"`
	Asked   time.Time `json:"asked,omitzero"`
	Blocker string    `json:"blocker,omitempty"`
	Why     string    `json:"why,omitempty"`
}

// ImageChange is one tag of one stack that a run has moved to another digest.
type ImageChange struct {
	Node     string   `json:"node"`
	Stack    string   `json:"stack"`
	Services []string `json:"services"`
	Tag      string   `json:"tag"`
	From     string   `json:"from"`
	To       string   `json:"to"`
	Passed   bool     `json:"passed"`
}

// imagesOf converts the readings of a verdict. It returns nil for nil.
func imagesOf(result *model.ImageResult) *Images {
	if result == nil {
		return nil
	}
	return &Images{Hosts: HostImagesOf(result.Hosts)}
}

// HostImagesOf converts the readings of some hosts to their JSON form.
func HostImagesOf(readings []model.HostImages) (hosts []HostImages) {
	for _, reading := range readings {
		host := HostImages{Node: reading.Host, Unknown: reading.Unknown}
		if reading.Unknown == "" { // Otherwise the services are those of an earlier reading.
			for _, svc := range reading.Services {
				host.Services = append(host.Services, serviceImageOf(svc))
			}
		}
		hosts = append(hosts, host)
	}
	return hosts
}

func serviceImageOf(svc machine.ServiceImage) ServiceImage {
	if svc.State == machine.ImageUnasked {
		svc.State = machine.ImageUnknown
	}

	return ServiceImage{
		Stack:   svc.Stack,
		Service: svc.Service,
		Tag:     svc.Tag,
		State:   string(svc.State),
		Digest:  svc.Digest(),
		Version: svc.Version,
		Latest:  svc.Latest,
		Asked:   svc.Asked,
		Blocker: string(svc.Blocker),
		Why:     svc.Why,
	}
}

// imageChangesOf returns the changes that a run has carried out, or has begun to. The run must have a verdict with images.
func imageChangesOf(r runs.Run) (changes []ImageChange) {
	for _, result := range r.Verdict.Data.Images.Stacks {
		planned, _ := r.Plan.Images.ChangeOf(result.Host, result.Stack)
		for _, image := range planned.Images {
			changes = append(changes, ImageChange{Node: result.Host, Stack: result.Stack, Services: image.Services,
				Tag: image.Tag, From: image.From, To: image.To, Passed: result.HasPassed})
		}
	}
	return changes
}
