//go:build full && !nightly

package sweep

const level = full
