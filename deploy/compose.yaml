# One alsbot: podman compose -f deploy/compose.yaml up -d
# Put config.yaml, id_ecdsa and the files of secrets into /etc/alsbot, owned by
# user 10001. In the config write `bot_token: file:bot_token` and
# `known_hosts: /var/lib/alsbot/known_hosts`. To add host keys to that:
#   podman compose -f deploy/compose.yaml exec alsbot alsbot trust prod --yes
services:
  alsbot:
    build: {context: .., dockerfile: deploy/Containerfile}
    image: alsbot
    restart: unless-stopped
    user: "10001:10001"
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    mem_limit: 512m
    pids_limit: 512
    environment:
      CREDENTIALS_DIRECTORY: /etc/alsbot
    volumes:
      - /etc/alsbot:/etc/alsbot:ro
      - state:/var/lib/alsbot
      # Not a tmpfs, whose owner podman can't set. A volume gets that of the image's directory.
      - run:/run/alsbot
volumes:
  state: {}
  run: {}
