//go:build !full && !nightly

package sweep

const level = quick
