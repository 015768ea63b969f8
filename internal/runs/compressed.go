package runs

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"

	"alsbot/internal/model"
)

// bulk contains the parts of a run that grow with the number of its nodes or clusters. They are repetitive, and so compress well.
type bulk struct {
	Plan    *model.Plan  `json:"plan,omitempty"`
	Steps   []StepRecord `json:"steps,omitempty"`
	Members []Member     `json:"members,omitempty"`
}

// compress returns a copy of a run in which the large parts, such as the plan and the steps, are compressed with gzip, so that it fits
// into one record. Nothing is lost, so the run's digest in the audit log stays valid.
func compress(r Run) (packedRun, error) {
	parts := bulk{Plan: r.Plan, Steps: r.Steps}
	r.Plan = nil
	r.Steps = nil

	// A sequence is a change on a group, and its members are the group's clusters, which are its only large part. Head and RenameAll
	// find them only in plain text. So they are compressed only in a failed sequence, which Head decodes in full.
	if r.IsSequence() && r.State == Failed {
		parts.Members = r.Members
		r.Members = nil
	}

	var compressed bytes.Buffer
	writer := gzip.NewWriter(&compressed)
	if err := errors.Join(json.NewEncoder(writer).Encode(parts), writer.Close()); err != nil {
		return packedRun{}, fmt.Errorf("compressing run %s: %w", r.ID, err)
	}
	return packedRun{plainRun: (*plainRun)(&r), Compressed: compressed.Bytes()}, nil
}

// decompress restores the plan, the steps and the members of a run that was stored compressed.
func (p packedRun) decompress() error {
	reader, err := gzip.NewReader(bytes.NewReader(p.Compressed))
	if err != nil {
		return fmt.Errorf("its compressed part is damaged: %w", err)
	}

	var parts bulk
	if err := json.NewDecoder(reader).Decode(&parts); err != nil {
		return fmt.Errorf("its compressed part is damaged: %w", err)
	}

	p.Plan = parts.Plan
	p.Steps = parts.Steps
	if parts.Members != nil {
		p.Members = parts.Members
	}

	return nil
}
