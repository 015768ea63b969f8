package app

import "github.com/prometheus/client_golang/prometheus"

// Ownership lets tests call withOwnershipAdvice directly: as root, they meet no
// permission error.
var Ownership = withOwnershipAdvice

// VersionOf lets tests be several programs.
var VersionOf = versionOf

// Account lets tests say what the kernel knows of a process.
var Account = account

// NoteConfigOf lets tests be on several hosts.
var NoteConfigOf = noteConfigOf

// Metrics lets tests compare the metrics with their document.
func (a *App) Metrics() *prometheus.Registry { return a.admin.metrics.Registry() }
