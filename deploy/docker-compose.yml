# Three zones on one machine, each with its own volume:
#
#   docker compose -f deploy/docker-compose.yml up --wait
#   trireme cluster status                       # from the host
#   docker compose -f deploy/docker-compose.yml exec zone-a trireme demo \
#       --input /etc
#
# Every node accepts every request. Zones a, b and c serve gRPC on ports 7420,
# 7430 and 7440, and AWS clients on 4567, 4577 and 4587. The console is at
# http://localhost:7480. `--profile monitoring` adds Prometheus on port 9090 and
# Grafana on 3000. If you stop one node with `docker kill`, the other two keep
# serving, and it catches up after a restart. docker-compose.tls.yml adds TLS
# and authentication, and docker-compose.node.yml runs one node per machine.
# Each node may use a quarter of the machine's memory (docs/operate/sizing.md).

x-node: &node
  image: trireme
  pull_policy: never  # zone-a builds it for all.
  restart: unless-stopped
  depends_on:
    master-key: {condition: service_completed_successfully}
  # SIGTERM hands leaderships over first; see docs/operate/production.md.
  stop_grace_period: 15s
  healthcheck:
    # This node takes calls and has caught up, so the next may be restarted.
    test: ["CMD", "trireme", "--timeout", "3s", "cluster", "status", "--check",
           "--self"]
    interval: 5s
    timeout: 5s
    retries: 3
    start_period: 20s

# The host does not forward packets with a TTL of 1, so only it and the other
# containers can connect. The nodes use `local_network_only` instead, because
# they must be able to reach object stores.
x-local-only: &local-only
  net.ipv4.ip_default_ttl: 1

services:
  # Creates the key for encryption at rest, once. Backups do not contain it
  # (docs/operate/encryption.md#the-keys-of---dev-and-docker-compose).
  master-key:
    image: trireme
    pull_policy: never
    network_mode: none
    volumes: ["master-key:/var/lib/trireme"]
    working_dir: /var/lib/trireme
    entrypoint: [bash, -euc]
    command:
      - |
        [[ ! -e master-keys ]] || exit 0
        set -o pipefail
        umask 077
        head -c 32 /dev/urandom | base64 >new-key
        sync new-key
        mv new-key master-keys
        sync .
  zone-a:
    <<: *node
    build:
      context: ..
      dockerfile: deploy/Dockerfile
    hostname: zone-a
    ports: ["127.0.0.1:7420:7420", "127.0.0.1:4567:4567",
            "127.0.0.1:7480:7480"]
    volumes:
      - zone-a:/var/lib/trireme
      - master-key:/etc/trireme/master-key:ro
      - ./config/compose/zone-a.yaml:/etc/trireme/node.yaml:ro
  zone-b:
    <<: *node
    hostname: zone-b
    ports: ["127.0.0.1:7430:7420", "127.0.0.1:4577:4567"]
    volumes:
      - zone-b:/var/lib/trireme
      - master-key:/etc/trireme/master-key:ro
      - ./config/compose/zone-b.yaml:/etc/trireme/node.yaml:ro
  zone-c:
    <<: *node
    hostname: zone-c
    ports: ["127.0.0.1:7440:7420", "127.0.0.1:4587:4567"]
    volumes:
      - zone-c:/var/lib/trireme
      - master-key:/etc/trireme/master-key:ro
      - ./config/compose/zone-c.yaml:/etc/trireme/node.yaml:ro

  prometheus:
    image: prom/prometheus:v2.55.1
    profiles: [monitoring]
    ports: ["127.0.0.1:9090:9090"]
    sysctls: *local-only
    volumes: ["./monitoring:/etc/prometheus:ro"]
  grafana:
    image: grafana/grafana:11.3.1
    profiles: [monitoring]
    ports: ["127.0.0.1:3000:3000"]
    sysctls: *local-only
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"   # To look; admin/admin changes things.
      # Redirect other host names to localhost, against DNS rebinding.
      GF_SERVER_ENFORCE_DOMAIN: "true"
    volumes: ["./monitoring/grafana:/etc/grafana/provisioning:ro"]

volumes:
  master-key:
  zone-a:
  zone-b:
  zone-c:
