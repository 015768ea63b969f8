# The deb and the rpm. scripts/package runs nfpm in a directory that holds what
# `make install` has put in usr/, and these scripts.
name: alsbot
arch: ${ARCH}
version: ${PACKAGE_VERSION}
version_schema: none
section: admin
maintainer: The alsbot authors <alsbot@localhost>
description: |
  operates ALS and Stackato clusters from Slack
  alsbot is a Slack bot and scheduler that operates HP Helion Application
  Lifecycle Service clusters by running kato on their nodes over SSH.
license: Apache-2.0
umask: 0o022
scripts:
  preinstall: preinstall.sh
  postinstall: postinstall.sh
  preremove: preremove.sh
overrides:
  deb:
    depends: [ca-certificates, passwd]
    recommends: [openssh-client, sudo] # for alsbot setup
    scripts:
      preinstall: preinstall.sh
      postinstall: postinstall.sh
      preremove: preremove.sh
      postremove: purge.sh
  rpm:
    depends: [ca-certificates, shadow-utils]
rpm:
  buildhost: localhost # not the name of the machine that builds it
contents:
  - {src: usr/bin/*, dst: /usr/bin/}
  - {src: usr/lib/systemd/system/*, dst: /usr/lib/systemd/system/}
  - {src: usr/share/man/man1/*, dst: /usr/share/man/man1/}
  - {src: usr/share/bash-completion/completions/*, dst: /usr/share/bash-completion/completions/}
  - {src: usr/share/fish/vendor_completions.d/*, dst: /usr/share/fish/vendor_completions.d/}
  - {src: usr/share/zsh/site-functions/*, dst: /usr/share/zsh/vendor-completions/, packager: deb}
  - {src: usr/share/zsh/site-functions/*, dst: /usr/share/zsh/site-functions/, packager: rpm}
  - {src: usr/share/doc/alsbot, dst: /usr/share/doc/alsbot, type: tree}
  - {src: copyright, dst: /usr/share/doc/alsbot/copyright, packager: deb}
  - {src: changelog.gz, dst: /usr/share/doc/alsbot/changelog.gz, packager: deb}
  - {src: lintian-overrides, dst: /usr/share/lintian/overrides/alsbot, packager: deb}
  # alsbot reads what is here; only root changes it.
  - {dst: /etc/alsbot, type: dir, file_info: {mode: 0750, group: alsbot}}
  - {src: usr/share/doc/alsbot/config.yaml, dst: /etc/alsbot/config.yaml, type: config|noreplace, file_info: {mode: 0640, group: alsbot}}
  - {src: /usr/share/doc/alsbot/config.example.yaml, dst: /etc/alsbot/config.example.yaml, type: symlink}
  - {dst: /var/lib/alsbot, type: dir, file_info: {mode: 0700, owner: alsbot, group: alsbot}}
