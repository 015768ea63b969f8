//go:build !full

package sweep

const hasTag = false
