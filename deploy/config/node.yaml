# One node of a production cluster, with TLS on every port and authentication.
# docs/operate/production.md explains the set-up, and
# docs/reference/configuration.md describes every key. To check your copy, run:
#   triremed --config /etc/trireme/node.yaml --check-config

# These keys differ on each node.
node: 1
zone: zone-a
advertise: node-1.example.com:7420       # The address that clients use.
peer_advertise: node-1.example.com:7425  # The address that other nodes use.
peers:                                   # The other two nodes.
  - {id: 2, zone: zone-b, address: 'node-2.example.com:7425'}
  - {id: 3, zone: zone-c, address: 'node-3.example.com:7425'}

# The rest is the same on all nodes.
cluster: production
data_dir: /var/lib/trireme/data
memory: 75%                              # Of the machine, or of the container.
access_keys: /etc/trireme/access-keys    # Administrator keys: ID SECRET.
master_keys: /etc/trireme/master-keys    # For encryption at rest.
encrypt_new_streams: true

listen: 0.0.0.0:7420                     # gRPC clients.
tls: &tls
  certificate: /etc/trireme/node.crt
  key: /etc/trireme/node.key

peer_listen: 0.0.0.0:7425                # Replication, with mutual TLS.
peer_tls:
  certificate: /etc/trireme/node.crt
  key: /etc/trireme/node.key
  ca: /etc/trireme/ca.crt

kinesis:                                 # AWS clients and plain HTTP.
  listen: 0.0.0.0:4567
  tls: *tls

operations:                              # Metrics, probes and the console.
  listen: 0.0.0.0:7480
  tls: *tls
