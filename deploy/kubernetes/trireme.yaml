# Three nodes in three zones, with TLS and authentication, for the namespace
# `trireme`. docs/operate/kubernetes.md has the details.
#
#   kubectl create namespace trireme
#   trireme cert ca
#   trireme cert node node \
#       {trireme-client,trireme,trireme-{0,1,2}.trireme}{,.trireme{,.svc{,.cluster.local}}}
#   trireme key generate > access-keys
#   openssl rand -base64 32 > master-keys
#   kubectl -n trireme create secret generic trireme-tls \
#       --from-file=ca.crt=certs/ca.crt --from-file=node.crt=certs/node.crt \
#       --from-file=node.key=certs/node.key
#   kubectl -n trireme create secret generic trireme-access-keys \
#       --from-file=access-keys --from-file=master-keys
#   kubectl -n trireme apply -f deploy/kubernetes/trireme.yaml
#
# In any namespace, gRPC clients connect to
# https://trireme-client.trireme.svc:7420, and AWS clients to port 4567 of the
# same name. An update restarts one node at a time, and waits until it is ready.
apiVersion: v1
kind: ConfigMap
metadata: {name: trireme}
data:
  trireme-0.yaml: |
    cluster: trireme
    node: 1
    zone: zone-1
    data_dir: /var/lib/trireme/data
    listen: 0.0.0.0:7420
    advertise: trireme-0.trireme.trireme.svc:7420
    peer_listen: 0.0.0.0:7425
    access_keys: /etc/trireme/keys/access-keys
    master_keys: /etc/trireme/keys/master-keys
    tls: {certificate: /etc/trireme/tls/node.crt, key: /etc/trireme/tls/node.key}
    peer_tls: {certificate: /etc/trireme/tls/node.crt, key: /etc/trireme/tls/node.key, ca: /etc/trireme/tls/ca.crt}
    kinesis:
      listen: 0.0.0.0:4567
      tls: {certificate: /etc/trireme/tls/node.crt, key: /etc/trireme/tls/node.key}
    operations:
      listen: 0.0.0.0:7480
      tls: {certificate: /etc/trireme/tls/node.crt, key: /etc/trireme/tls/node.key}
    memory: 7GiB  # The pod's limit, less 1 GiB for the page cache and overhead.
    log_format: json
    peers:
      - {id: 2, zone: zone-2, address: 'trireme-1.trireme:7425'}
      - {id: 3, zone: zone-3, address: 'trireme-2.trireme:7425'}
  trireme-1.yaml: |
    cluster: trireme
    node: 2
    zone: zone-2
    data_dir: /var/lib/trireme/data
    listen: 0.0.0.0:7420
    advertise: trireme-1.trireme.trireme.svc:7420
    peer_listen: 0.0.0.0:7425
    access_keys: /etc/trireme/keys/access-keys
    master_keys: /etc/trireme/keys/master-keys
    tls: {certificate: /etc/trireme/tls/node.crt, key: /etc/trireme/tls/node.key}
    peer_tls: {certificate: /etc/trireme/tls/node.crt, key: /etc/trireme/tls/node.key, ca: /etc/trireme/tls/ca.crt}
    kinesis:
      listen: 0.0.0.0:4567
      tls: {certificate: /etc/trireme/tls/node.crt, key: /etc/trireme/tls/node.key}
    operations:
      listen: 0.0.0.0:7480
      tls: {certificate: /etc/trireme/tls/node.crt, key: /etc/trireme/tls/node.key}
    memory: 7GiB  # The pod's limit, less 1 GiB for the page cache and overhead.
    log_format: json
    peers:
      - {id: 1, zone: zone-1, address: 'trireme-0.trireme:7425'}
      - {id: 3, zone: zone-3, address: 'trireme-2.trireme:7425'}
  trireme-2.yaml: |
    cluster: trireme
    node: 3
    zone: zone-3
    data_dir: /var/lib/trireme/data
    listen: 0.0.0.0:7420
    advertise: trireme-2.trireme.trireme.svc:7420
    peer_listen: 0.0.0.0:7425
    access_keys: /etc/trireme/keys/access-keys
    master_keys: /etc/trireme/keys/master-keys
    tls: {certificate: /etc/trireme/tls/node.crt, key: /etc/trireme/tls/node.key}
    peer_tls: {certificate: /etc/trireme/tls/node.crt, key: /etc/trireme/tls/node.key, ca: /etc/trireme/tls/ca.crt}
    kinesis:
      listen: 0.0.0.0:4567
      tls: {certificate: /etc/trireme/tls/node.crt, key: /etc/trireme/tls/node.key}
    operations:
      listen: 0.0.0.0:7480
      tls: {certificate: /etc/trireme/tls/node.crt, key: /etc/trireme/tls/node.key}
    memory: 7GiB  # The pod's limit, less 1 GiB for the page cache and overhead.
    log_format: json
    peers:
      - {id: 1, zone: zone-1, address: 'trireme-0.trireme:7425'}
      - {id: 2, zone: zone-2, address: 'trireme-1.trireme:7425'}
---
# Gives each pod its DNS name. That includes unready pods, because the nodes must
# reach each other to become ready. Clients use trireme-client instead.
apiVersion: v1
kind: Service
metadata: {name: trireme, labels: {app: trireme}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: trireme}
  ports:
    - {name: peers, port: 7425}
    - {name: operations, port: 7480}
---
# Sends clients to ready pods only.
apiVersion: v1
kind: Service
metadata: {name: trireme-client, labels: {app: trireme}}
spec:
  selector: {app: trireme}
  ports:
    - {name: grpc, port: 7420}
    - {name: aws, port: 4567}
    - {name: console, port: 7480}
---
# At most one node is away on purpose: two keep every record.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: trireme}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: trireme}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: trireme, labels: {app: trireme}}
spec:
  replicas: 3
  serviceName: trireme
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: trireme}}
  template:
    metadata: {labels: {app: trireme}}
    spec:
      # A pod stays Pending rather than share a zone with another. A topology
      # spread constraint would accept two zones.
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - {key: topology.kubernetes.io/zone, operator: Exists}
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: topology.kubernetes.io/zone
              labelSelector: {matchLabels: {app: trireme}}
      terminationGracePeriodSeconds: 30
      securityContext:
        {runAsNonRoot: true, runAsUser: 7420, runAsGroup: 7420, fsGroup: 7420}
      containers:
        - name: triremed
          image: trireme:0.5.0
          args: [--config, /etc/trireme/config/$(POD_NAME).yaml]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          ports:
            - {name: grpc, containerPort: 7420}
            - {name: aws, containerPort: 4567}
            - {name: peers, containerPort: 7425}
            - {name: operations, containerPort: 7480}
          startupProbe:
            httpGet: {path: /healthz, port: operations, scheme: HTTPS}
            failureThreshold: 60
            periodSeconds: 5
          livenessProbe:
            httpGet: {path: /healthz, port: operations, scheme: HTTPS}
            periodSeconds: 10
          readinessProbe:
            httpGet: {path: /readyz, port: operations, scheme: HTTPS}
            periodSeconds: 5
          resources:
            # Change `memory` in the ConfigMap together with these.
            requests: {cpu: "2", memory: 8Gi}
            limits: {memory: 8Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/trireme}
            - {name: config, mountPath: /etc/trireme/config}
            - {name: tls, mountPath: /etc/trireme/tls}
            - {name: keys, mountPath: /etc/trireme/keys}
      volumes:
        - {name: config, configMap: {name: trireme}}
        # Mode 288 is 0440: only the pod's group can read the secrets.
        - {name: tls, secret: {secretName: trireme-tls, defaultMode: 288}}
        - {name: keys, secret: {secretName: trireme-access-keys, defaultMode: 288}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 100Gi}}
