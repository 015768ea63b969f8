package kernel

// Catalogue is a list of operations.
type Catalogue []Operation

// Find returns the operation with this name.
func (c Catalogue) Find(name string) (Operation, bool) {
	for _, op := range c {
		if op.Name == name {
			return op, true
		}
	}
	return Operation{}, false
}
