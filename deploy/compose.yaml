# Runs one alsbot in a container. See docs/reference/installation.md.
# 1. Put config.yaml, the SSH key id_ecdsa and the files with secrets into /etc/alsbot.
#    They must belong to user 10001.
# 2. In the config, write `bot_token: file:bot_token` and
#    `known_hosts: /var/lib/alsbot/known_hosts`.
# 3. Start alsbot, and add the nodes' host keys to known_hosts:
#      podman compose -f deploy/compose.yaml up -d
#      podman compose -f deploy/compose.yaml exec alsbot alsbot trust prod --yes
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
      # This is a volume because podman can't set the owner of a tmpfs. A volume gets the owner of
      # the directory in the image.
      - run:/run/alsbot
volumes:
  state: {}
  run: {}
