# Zone c of a cluster of three nodes that run on one machine: start each with
#   triremed --config deploy/config/zone-{a,b,c}.yaml
# Clients: zone a 7420, b 7430, c 7440; AWS clients: 4567, 4577, 4587. Nodes
# among themselves: 7425, 7435, 7445. In a real cluster the addresses differ by
# machine and tls and peer_tls are set; everything else is the same.
# docs/reference/configuration.md has every key.

cluster: local             # The same on all nodes; checked when they meet.
node: 3                    # 1..65535, different on each node.
zone: zone-c
data_dir: trireme-data/zone-c

listen: 127.0.0.1:7440      # For clients (gRPC).
# advertise: node-c:7440    # Where clients reach it, if not at `listen`.
peer_listen: 127.0.0.1:7445 # For the other nodes.
kinesis:                   # For AWS clients: SDKs, CLI, KCL, KPL.
  listen: 127.0.0.1:4587
  # access_keys: keys.txt  # Who may call: a line each, ID SECRET.
  # tls: {certificate: node-c.crt, key: node-c.key}
peers:                     # The other two nodes, in two other zones.
  - {id: 1, zone: zone-a, address: '127.0.0.1:7425'}
  - {id: 2, zone: zone-b, address: '127.0.0.1:7435'}

groups: 8                  # Data groups; fixed when the cluster is formed.
durability: fsync          # A put is answered when two zones have it on disk.
read: leader               # Or `nearest`: serve what this replica has.
limits: none               # Or `kinesis`: its rates, on all nodes.
# stream_limits: {orders: kinesis}   # Streams that differ.
log_level: info            # trace, debug, info, warn, error.

# region: us-east-1        # Part of stream ARNs.
# account: "000000000000"  # Twelve digits.
# iterator_secret: change-me   # The same on all nodes; makes shard iterators
#                              # and list tokens impossible to forge.

# Needed when `listen` or `peer_listen` is not on loopback (or, on a network
# you trust, `insecure: true`).
# tls: {certificate: node-c.crt, key: node-c.key}
# peer_tls: {certificate: node-c.crt, key: node-c.key, ca: cluster-ca.crt}
