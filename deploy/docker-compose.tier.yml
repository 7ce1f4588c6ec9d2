# Adds an S3 server to docker-compose.yml, to which old records move
# (docs/operate/tiering.md):
#
#   export COMPOSE_FILE=deploy/docker-compose.yml:deploy/docker-compose.tier.yml
#   LOCAL_RETENTION=1m docker compose up --wait
#
# It can be combined with docker-compose.tls.yml. The server has one volume and
# publishes no port. It is for trying tiering, and not for records that matter.

x-node: &node
  depends_on:
    s3: {condition: service_started}
  environment:
    AWS_ENDPOINT_URL_S3: http://s3:9000
    AWS_REGION: us-east-1
    TRIREME_S3_ACCESS_KEY_ID: trireme
    TRIREME_S3_SECRET_ACCESS_KEY: &secret ${S3_SECRET:-only-inside-compose}
  entrypoint: [bash, -euc]
  command:
    - |
      cat /etc/trireme/node.yaml - >/tmp/node.yaml <<END
      tier: s3://records/trireme
      local_retention: ${LOCAL_RETENTION:-24h}
      END
      exec triremed --config /tmp/node.yaml

services:
  s3:
    image: ${S3_IMAGE:-quay.io/minio/minio:RELEASE.2025-01-20T14-49-07Z}
    restart: unless-stopped
    sysctls: {net.ipv4.ip_default_ttl: 1}  # As for Prometheus.
    environment:
      MINIO_ROOT_USER: trireme
      MINIO_ROOT_PASSWORD: *secret
      MINIO_BROWSER: "off"
      MINIO_UPDATE: "off"
    volumes: ["s3:/data"]
    # Each directory is a bucket.
    entrypoint: [sh, -c, "mkdir -p /data/records && exec minio server /data"]
  zone-a: *node
  zone-b: *node
  zone-c: *node

volumes:
  s3:
