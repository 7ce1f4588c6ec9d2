# Zone b of deploy/docker-compose.tls.yml. docs/reference/configuration.md has
# every key.
cluster: compose
node: 2
zone: zone-b
data_dir: /var/lib/trireme
master_keys: /etc/trireme/master-key/master-keys
listen: 0.0.0.0:7420
advertise: 127.0.0.1:7430   # The port that compose publishes on the host.
peer_listen: 0.0.0.0:7425
access_keys: /etc/trireme/secrets/access-keys
tls: &tls
  certificate: /etc/trireme/secrets/node.crt
  key: /etc/trireme/secrets/node.key
peer_tls:
  certificate: /etc/trireme/secrets/node.crt
  key: /etc/trireme/secrets/node.key
  ca: /etc/trireme/secrets/ca.crt
kinesis: {listen: 0.0.0.0:4567, tls: *tls}
operations: {listen: 0.0.0.0:7480, tls: *tls}
peers:
  - {id: 1, zone: zone-a, address: 'zone-a:7425'}
  - {id: 3, zone: zone-c, address: 'zone-c:7425'}
