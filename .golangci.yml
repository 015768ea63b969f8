version: "2"
run:
  build-tags: [full, record, vm]
linters:
  default: none
  enable:
    - bodyclose     # response bodies leak connections
    - copyloopvar
    - durationcheck
    - errcheck      # nothing is swallowed
    - errname
    - errorlint     # causes are kept with %w and asked for with errors.Is
    - exhaustive    # a switch over kinds or states names them all, or has a default
    - forbidigo
    - gosec
    - govet
    - ineffassign
    - misspell
    - noctx         # every call has a context
    - nolintlint
    - revive
    - staticcheck
    - unconvert
    - unused
    - wastedassign
  settings:
    errcheck:
      exclude-functions:
        - (io.Closer).Close       # of what was only read
        - (io.ReadCloser).Close
    exhaustive:
      default-signifies-exhaustive: true
      ignore-types: ^reflect\.Kind$
    forbidigo:
      forbid:
        - pattern: ^print(ln)?$
    revive:
      rules:
        - name: exported
        - name: package-comments
        - name: context-as-argument
        - name: error-naming
        - name: receiver-naming
        - name: var-naming
          arguments: [[], [], [{skip-package-name-checks: true}]]
    gosec:
      excludes:
        - G104 # errcheck says it better
        - G115 # sizes are checked where they come in
        - G204 # running commands is what this program is for
        - G304 # so is opening files that the config names
        - G705 # plain text and JSON are served as such
  exclusions:
    rules:
      - path: _test\.go
        linters: [gosec, noctx, errcheck, bodyclose, errorlint, exhaustive]
      # Releases accept age's classic keys, which the replacements of these functions refuse.
      - text: "SA1019: filippo.io/age\\.(ParseRecipients|GenerateX25519Identity) "
        linters: [staticcheck]
      - path: ^sim/
        linters: [gosec]
      - path: ^internal/ops/opstest/
        linters: [gosec]
formatters:
  enable: [gofmt]
