# Everything a developer does here. `make help` lists it.
SHELL   := /bin/sh
MODULE  := $(shell sed -n 's/^module //p' go.mod)
GO_MIN  := $(shell sed -n 's/^go //p' go.mod)
VERSION := $(shell git rev-parse --short=12 HEAD 2>/dev/null)$(if $(shell git status --porcelain 2>/dev/null),-dirty)
PREFIX  ?= /usr/local
GOBIN   := $(CURDIR)/bin

# Programs, tests and linters are compiled in the same way, so they share Go's cache. Nothing here keeps debug information.
export CGO_ENABLED := 0
export GOFLAGS     := -trimpath -gcflags=all=-dwarf=false $(shell go env GOFLAGS 2>/dev/null)

.PHONY: help go build alsdemo install simnode demo demo-replicas quick test race check lint bench faults soak fuzz
.PHONY: nightly test-all test-vm suites vulncheck generate pictures package release-check release-status tools clean

help: ## list the targets
	@awk -F':.*## ' '/^[a-z-]+:.*## / {printf "  %-14s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build alsdemo simnode tools package test-vm suites: go
go:
	@have=$$(go env GOVERSION); printf '%s\n' go$(GO_MIN) "$$have" | sort -CV || { \
		echo "alsbot needs Go $(GO_MIN) or newer, and found $${have:-none}. Install it from https://go.dev/dl, first in PATH." >&2; exit 1; }

SHIPPED = -buildvcs=false -ldflags '-s -w -X $(MODULE)/app.version=$(VERSION)'
BUILT   = $(GOBIN)
PROGRAM = $(BUILT)/alsbot
build: ## build bin/alsbot
	go build $(SHIPPED) -o '$(PROGRAM)' ./cmd/alsbot

alsdemo:
	@echo "Building the demo. The first time this takes a few minutes."
	@go build $(SHIPPED) -o '$(BUILT)/alsdemo' ./cmd/alsdemo

install: build alsdemo ## install programs, manual, completions and unit below PREFIX (/usr/local)
	@rm -rf '$(BUILT)/man' && mkdir '$(BUILT)/man'
	@GOARCH= go test $(SHIPPED) -vet=off -run '^TestEveryCommandHasAManualPage$$' ./cmd/alsbot -man '$(BUILT)/man'
	scripts/install '$(BUILT)' '$(PREFIX)' '$(DESTDIR)'

package: ## build deb, rpm and tar.gz into dist/; ARCH='amd64 arm64' for other machines, SBOM=yes for a list of parts
	scripts/package $(ARCH)

demo: alsdemo ## start a simulated cluster and workspace on http://127.0.0.1:8080
	@exec bin/alsdemo $(DEMO)

demo-replicas: ## the same with three bots on an etcd; the page can kill, pause and cut off each
	@$(MAKE) -s demo DEMO=--replicas

# Half of the processes that tests start are commands of simulated nodes.
quick test check nightly release-check bench faults soak: export SIM_NODE_PROGRAM = $(GOBIN)/simnode
simnode:
	@go build -ldflags '-s -w' -o $(GOBIN)/simnode ./sim/node/simnode

quick test check nightly release-check: export GOGC = 400
test: simnode ## the quick tests of every package; they need only Go, and install nothing
	go test -count=1 -vet=off -p 4 $(JSON) ./...
	@[ -n '$(JSON)' ] || echo "Left out: the slow tests, most conversations, and all that needs root or other programs. See 'make help'."

QUICK = $(patsubst %,./%/...,bot internal jobs)
quick: simnode ## while you work: the quick tests of the operations, the engine, the config and the bot; ONLY=./internal/runs names other packages
	go test -vet=off $(or $(ONLY),$(QUICK))

suites: simnode
	@GOBIN='$(GOBIN)' go install gotest.tools/gotestsum@v1.13.0
	@go build -o bin/suites ./test/suites

check: suites ## as root, what CI runs: the suites without their nightly tests; SUITES='hosts lint' names some; installs what they need
	@bin/suites check $(SUITES)

nightly: suites ## as root: the suites with every test and all cases, which takes hours; takes SUITES too
	@bin/suites nightly $(SUITES)

# These two are other names for the nightly suites, and for one of them.
test-all: nightly
race:
	@$(MAKE) -s nightly SUITES=race

release-check: suites ## as root: the changelog, the fixture, and what of nightly hasn't passed with this code yet; takes SUITES too
	@scripts/release-check $(SUITES)

release-status: go ## print the table of release-check, and run no test
	@go run ./test/suites status

lint: ## gofmt, go mod tidy, shellcheck, actionlint, and golangci-lint with vet
	@scripts/lint

vulncheck: go ## ask Go's database of vulnerabilities about the code that ships
	go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./cmd/...

bench: tools build simnode bin/bolt/node_modules ## measure alsbot beside other tools and baselines, into docs/reference/performance.md; BENCH=-short only prints a few rows
	$(if $(filter -short,$(BENCH)),,@scripts/setup peers)
	go test -tags full ./test/bench -run '^$$' -bench Figures -benchtime 1x $(BENCH)

bin/bolt/node_modules: sim/workspace/testdata/bolt/package-lock.json
	mkdir -p bin/bolt && cp $(<D)/package*.json bin/bolt
	cd bin/bolt && npm ci --no-audit --no-fund --ignore-scripts --prefer-offline

faults: tools simnode ## break everything on purpose and show that no run is lost or doubled (40 to 50 minutes on two cores)
	ALSBOT_FAULTS=ci go test -tags full,nightly -v -count 1 -timeout 2h ./test/system/faults

soak: tools simnode ## the same with many more trials, and more simulated weeks (many hours)
	go test -tags full -v -count 1 -timeout 6h ./test/simulated/week -weeks 2000
	go test -tags full -v -count 1 -timeout 6h ./test/simulated/truth -weeks 2000
	go test -tags full,nightly -v -count 1 -timeout 6h ./test/simulated/smallteam -run TestAQuarter -quarters 10
	go test -tags full,nightly -v -count 1 -timeout 6h ./test/simulated/crowds -run TestScheduledBackupsOfManyHosts -kept 23
	ALSBOT_FAULTS=soak go test -tags full,nightly -v -count 1 -timeout 48h ./test/system/faults

test-vm: ## as root: alsbot's deb patches and reboots real Debian machines under qemu; DEB=FILE names a package that is already built
	@test/system/vm/setup
	go test -tags vm -v -count 1 -timeout 3h ./test/system/vm $(if $(DEB),-deb '$(abspath $(DEB))')

fuzz: ## every fuzz target for 20 seconds
	scripts/fuzz 20s

generate: ## write docs/reference/commands.md from the catalogue
	go run ./cmd/alsdemo commands > docs/reference/commands.md

pictures: tools ## take the pictures in docs anew, from the demo in a browser
	@go test -tags full ./cmd/alsdemo -run TestTheConversationInPictures -count 1 -timeout 30m -update

tools: ## install what make check needs
	@scripts/setup

clean: ## remove what was built
	rm -rf bin dist
