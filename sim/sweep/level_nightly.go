//go:build nightly

package sweep

const level = nightly
