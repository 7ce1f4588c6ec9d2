# Zone a of deploy/docker-compose.yml. docs/reference/configuration.md has every
# key.
cluster: compose
node: 1
zone: zone-a
data_dir: /var/lib/trireme
master_keys: /etc/trireme/master-key/master-keys
listen: 0.0.0.0:7420
advertise: 127.0.0.1:7420   # The port that compose publishes on the host.
peer_listen: 0.0.0.0:7425
kinesis: {listen: 0.0.0.0:4567}
operations: {listen: 0.0.0.0:7480}
peers:
  - {id: 2, zone: zone-b, address: 'zone-b:7425'}
  - {id: 3, zone: zone-c, address: 'zone-c:7425'}
# Plaintext: the nodes meet on a network of their own, and the published ports
# are bound to the host's loopback. Set tls and peer_tls to go beyond that.
insecure: true
# Docker before 28 forwards other hosts to a container, even with such ports.
local_network_only: true
