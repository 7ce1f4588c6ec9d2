# Node 3 of a three-node cluster on one machine, without TLS. Start each node:
#   triremed --config deploy/config/zone-c.yaml
# node.yaml is the example for production, and docs/reference/configuration.md
# describes every key.

cluster: local               # The same on all nodes.
node: 3                      # Unique in the cluster, from 1 to 65535.
zone: zone-c
data_dir: trireme-data/zone-c

listen: 127.0.0.1:7440       # gRPC clients.
peer_listen: 127.0.0.1:7445  # The other nodes.
kinesis:                     # AWS clients: the SDKs, the CLI, the KCL and KPL.
  listen: 127.0.0.1:4587
peers:                       # The other two nodes, each in its own zone.
  - {id: 1, zone: zone-a, address: '127.0.0.1:7425'}
  - {id: 2, zone: zone-b, address: '127.0.0.1:7435'}

groups: 8                    # Replication groups when the cluster is formed.
durability: fsync            # Acknowledge a put once two zones have it on disk.
read: leader                 # `nearest` may miss the newest records.
limits: none                 # `kinesis` enforces the rate limits of Kinesis.
log_level: info              # trace, debug, info, warn or error.
