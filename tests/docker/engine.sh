# shellcheck shell=bash
# What the Docker tests share. It puts a current Docker client with Compose on the
# PATH, and starts an engine unless one responds. Needs root and micromamba.
readonly out=$PWD/build/docker buildx_version=0.34.1
step() { printf '\n==> %s\n' "$*"; }
fail() { echo "$*"; exit 1; }
trireme() { build-pinned/bin/trireme "$@"; }

command -v dockerd >/dev/null || deploy/packages.sh docker.io iptables
deploy/packages.sh curl python3-pip
[[ -d $out/tools ]] ||
  micromamba create --yes --quiet --prefix "$out/tools" --override-channels \
    --channel conda-forge docker-cli=29.5.2 docker-compose=5.5.1 \
    "docker-buildx=$buildx_version"
export DOCKER_CONFIG=$out/client PATH=$out/client/bin:$PATH
mkdir -p "$DOCKER_CONFIG"/{bin,cli-plugins}
ln -sf "$out"/tools/bin/docker "$DOCKER_CONFIG/bin/"
ln -sf "$out"/tools/bin/docker-compose "$DOCKER_CONFIG/cli-plugins/"
# conda-forge's buildx does not know its own version, which Compose asks for.
install /dev/stdin "$DOCKER_CONFIG/cli-plugins/docker-buildx" <<END
#!/bin/sh
[ "\$1" = docker-cli-plugin-metadata ] || exec "$out/tools/bin/docker-buildx" "\$@"
"$out/tools/bin/docker-buildx" "\$@" | sed 's/0.0.0+unknown/$buildx_version/'
END

engines=()
await_engine() { timeout 60 sh -c 'until docker info >/dev/null 2>&1; do sleep 0.2; done'; }
stop_engines() {
  for engine in "${engines[@]}"; do
    kill "$engine"
    wait "$engine" || true
  done
}
trap stop_engines EXIT
if ! docker info >/dev/null 2>&1; then
  dockerd --data-root "$out/engine" >"$out/engine.log" 2>&1 &
  engines+=($!)
  await_engine
fi
# The base of the image. No registry is asked for it.
DEBIAN=$(tests/docker/debian trixie)
export DEBIAN
