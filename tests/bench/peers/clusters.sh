# Clusters for `compare`, which sources this: three processes on free ports of
# loopback, with all that they write below $data. Starting one sets $load to the
# command that measures it.
# shellcheck shell=bash disable=SC2034,SC2154

# free_addresses COUNT: with ports that the kernel gives to no connection.
free_addresses() {
  local port=$((15000 + RANDOM % 15000)) left=$1 used
  for (( ; left > 0; ++port)); do
    printf -v used ':%04X ' "$port"
    ! grep -q "$used" /proc/net/tcp /proc/net/tcp6 || continue
    echo "127.0.0.1:$port"
    left=$((left - 1))
  done
}

# For the background. Options as Kafka's own scripts have them, but with room
# for a large producer buffer.
java_with_kafka() {
  exec java -server -Xms1g -Xmx3g -XX:+UseG1GC -XX:MaxGCPauseMillis=20 \
    -XX:InitiatingHeapOccupancyPercent=35 -XX:+ExplicitGCInvokesConcurrent \
    -cp "build/peers/kafka/classes:$(<build/peers/kafka/class-path)" "$@"
}

# cluster_bench starts them itself.
start_trireme() {
  load=(build/bin/cluster_bench --bin build/bin --directory "$data"
    --rows "few,bulk,keyed,push" --processes 3 --output json --samples "$results"
    --seconds "$seconds" --repetitions 1)
}

# start_kafka PROTOCOL [SETTING...]: each process is a broker and a controller.
start_kafka() {
  local protocol=$1 at node formatting=() servers=() java_options=()
  shift
  if [[ $protocol == SSL ]]; then
    build/bin/trireme cert authority --dir "$data" >/dev/null
    build/bin/trireme cert node node 127.0.0.1 --dir "$data" >/dev/null
    cat "$data/node.key" "$data/node.crt" >"$data/node.pem"
    set -- "$@" inter.broker.listener.name=SSL ssl.{key,trust}store.type=PEM \
      "ssl.keystore.location=$data/node.pem" "ssl.truststore.location=$data/ca.crt"
    java_options=("-Dauthority=$data/ca.crt" -Dkeyed=true)
  fi
  mapfile -t at < <(free_addresses 6)
  for node in 1 2 3; do
    cat >"$data/$node.properties" <<END
process.roles=broker,controller
node.id=$node
listeners=$protocol://${at[node - 1]},CONTROLLER://${at[node + 2]}
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,$protocol:$protocol
controller.quorum.voters=1@${at[3]},2@${at[4]},3@${at[5]}
log.dirs=$data/$node
min.insync.replicas=2
$(printf '%s\n' "$@")
END
    java_with_kafka kafka.tools.StorageTool format \
      --cluster-id benchbenchbenchbenchbe \
      --config "$data/$node.properties" >"$data/$node.log" &
    formatting+=($!)
  done
  wait "${formatting[@]}"
  for node in 1 2 3; do
    java_with_kafka kafka.Kafka "$data/$node.properties" \
      >>"$data/$node.log" 2>&1 &
    servers+=($!)
  done
  load=(java_with_kafka "${java_options[@]}" KafkaLoad "${at[0]}" "$seconds"
    "$results" "${servers[@]}")
}

# start_jetstream [SETTING...]
start_jetstream() {
  local at node servers=()
  mapfile -t at < <(free_addresses 6)
  for node in 1 2 3; do
    cat >"$data/$node.conf" <<END
server_name: node-$node
listen: "${at[node - 1]}"
cluster {
  name: bench
  listen: "${at[node + 2]}"
  routes: ["nats://${at[3]}", "nats://${at[4]}", "nats://${at[5]}"]
}
jetstream {
  store_dir: "$data/$node"
  $(printf '%s\n' "$@")
}
END
    build/peers/jetstream/nats-server --config "$data/$node.conf" \
      >"$data/$node.log" 2>&1 &
    servers+=($!)
  done
  load=(build/peers/jetstream/load "${at[0]}" "$seconds" "$results"
    "${servers[@]}")
}
