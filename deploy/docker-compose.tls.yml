# Adds TLS on every port, and authentication, to docker-compose.yml:
#
#   export COMPOSE_FILE=deploy/docker-compose.yml:deploy/docker-compose.tls.yml
#   docker compose up --wait
#   docker compose exec -T zone-a cat /etc/trireme/secrets/ca.crt > ca.crt
#   trireme context save compose --endpoint https://127.0.0.1:7420 --tls-ca ca.crt
#   docker compose exec -T zone-a cat /etc/trireme/secrets/access-keys |
#       tr ' ' '\n' | trireme login
#   trireme cluster status
#
# AWS clients use the same key at https://127.0.0.1:4567, with ca.crt as
# AWS_CA_BUNDLE. The first start creates the secrets and keeps them in a volume.

x-node: &node
  depends_on:
    secrets: {condition: service_completed_successfully}
  healthcheck:
    test:
      - CMD-SHELL
      - read -r AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
        </etc/trireme/secrets/access-keys;
        export AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY;
        trireme --endpoint https://127.0.0.1:7420
        --tls-ca /etc/trireme/secrets/ca.crt --timeout 3s
        cluster status --check --self

services:
  secrets:
    image: trireme
    pull_policy: never
    # In this folder of the image its user may write.
    volumes: ["secrets:/var/lib/trireme"]
    working_dir: /var/lib/trireme
    entrypoint: [bash, -euc]
    command:
      - |
        umask 077
        chmod -R o-rwx .   # The nodes reject key files that all users can read.
        [[ ! -e access-keys ]] || exit 0
        rm -f ca.key
        trireme cert ca --dir .
        trireme cert node node zone-a zone-b zone-c --dir . --days 3650
        rm ca.key   # Nothing else is to be vouched for.
        trireme key generate >new-keys
        mv new-keys access-keys
  zone-a:
    <<: *node
    volumes:
      - secrets:/etc/trireme/secrets:ro
      - ./config/compose-tls/zone-a.yaml:/etc/trireme/node.yaml:ro
  zone-b:
    <<: *node
    volumes:
      - secrets:/etc/trireme/secrets:ro
      - ./config/compose-tls/zone-b.yaml:/etc/trireme/node.yaml:ro
  zone-c:
    <<: *node
    volumes:
      - secrets:/etc/trireme/secrets:ro
      - ./config/compose-tls/zone-c.yaml:/etc/trireme/node.yaml:ro

  # Makes Prometheus a user of its own, who may read metrics and nothing else.
  prometheus-key:
    image: trireme
    pull_policy: never
    profiles: [monitoring]
    depends_on:
      zone-a: {condition: service_healthy}
    volumes:
      - secrets:/etc/trireme/secrets:ro
      - prometheus-key:/var/lib/trireme
    working_dir: /var/lib/trireme
    entrypoint: [bash, -euc]
    command:
      - |
        # `down -v` without the profile leaves the key of an earlier cluster.
        cmp -s ca.crt /etc/trireme/secrets/ca.crt || rm -f password
        [[ ! -e password ]] || exit 0
        cp /etc/trireme/secrets/ca.crt .
        read -r AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY \
          </etc/trireme/secrets/access-keys
        export AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
        trireme --endpoint https://zone-a:7420 --tls-ca ca.crt \
          key create prometheus --policy '{"Statement": {"Effect": "Allow",
            "Action": "trireme:GetMetrics", "Resource": "*"}}' >new-key
        sed -n 's/.*_ID=//p' new-key >username
        sed -n 's/.*_KEY=//p' new-key >new-password
        rm new-key
        mv new-password password
  prometheus:
    depends_on:
      prometheus-key: {condition: service_completed_successfully}
    command: [--config.file=/etc/prometheus/prometheus.tls.yml]
    volumes: ["prometheus-key:/etc/trireme:ro"]

volumes:
  secrets:
  prometheus-key:
