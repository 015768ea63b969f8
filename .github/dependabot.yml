version: 2
updates:
  # Each module gets a pull request of its own, because some need an x/crypto that we can't take.
  - package-ecosystem: gomod
    directory: /
    schedule:
      interval: weekly
    open-pull-requests-limit: 10
    ignore:
      # Later versions refuse DSA keys: see "Update a module" in CONTRIBUTING.md.
      - dependency-name: golang.org/x/crypto
        versions: [">= 0.59.0"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
