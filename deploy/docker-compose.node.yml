# One node of a production cluster. Run this on each of three machines, after
# preparing their directories (docs/operate/production.md#run-the-nodes-with-docker-compose):
#
#   docker compose -f deploy/docker-compose.node.yml up --wait
name: trireme

services:
  node:
    image: trireme
    pull_policy: never
    build:
      context: ..
      dockerfile: deploy/Dockerfile
    # Docker's published ports would bypass the machine's firewall.
    network_mode: host
    restart: unless-stopped
    # The node hands its leaderships to the other nodes before it exits.
    stop_grace_period: 15s
    cap_drop: [ALL]
    security_opt: [no-new-privileges:true]
    logging: {driver: local}  # Unlike the default, it limits the log's size.
    volumes:
      - type: bind
        source: ${TRIREME_CONFIG_DIRECTORY:-/etc/trireme}
        target: /etc/trireme
        read_only: true
        bind: {create_host_path: false}
      - type: bind
        source: ${TRIREME_DATA_DIRECTORY:-/var/lib/trireme}
        target: /var/lib/trireme
        bind: {create_host_path: false}
    healthcheck:
      # This node takes calls and has caught up, so the next may be restarted.
      test:
        - CMD-SHELL
        - set -- $$(grep -v '^#' /etc/trireme/access-keys | tr -d '\r');
          AWS_ACCESS_KEY_ID=$$1 AWS_SECRET_ACCESS_KEY=$$2
          trireme --endpoint https://${TRIREME_HOST:-127.0.0.1}:7420
          --tls-ca /etc/trireme/ca.crt --timeout 3s cluster status --check --self
      interval: 5s
      timeout: 5s
      retries: 3
      # A new cluster needs all three nodes, and a replaced node copies its data.
      start_period: 1h
