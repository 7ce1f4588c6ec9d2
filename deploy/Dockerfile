# Trireme in a container: triremed and the trireme command line.
#
#   docker build -f deploy/Dockerfile -t trireme .
#
# If pip needs a private CA to reach PyPI, add --build-arg CA_BUNDLE=FILE, where
# FILE is a PEM file in the build context. Only the first stage has it.
#
# Both stages start from the same Debian, so that what was linked is there.
ARG DEBIAN=debian:bookworm-slim

FROM ${DEBIAN} AS build
WORKDIR /src
RUN dpkg-query -W -f '${Package}\n' >/base-packages
COPY deploy/packages.sh deploy/packages.sh
RUN deploy/packages.sh ca-certificates python3-pip
COPY deploy/fetch_duckdb deploy/fetch_duckdb
ARG CA_BUNDLE
# COPY needs a source even without a bundle. That copy is not used.
COPY ${CA_BUNDLE:-deploy/fetch_duckdb} /ca-bundle
RUN deploy/fetch_duckdb build/image/usr/local/lib/trireme ${CA_BUNDLE:+/ca-bundle}
# Only what is compiled: a change elsewhere compiles nothing.
COPY CMakeLists.txt CMakePresets.json ./
COPY deploy/cmake deploy/cmake
COPY proto proto
COPY storage storage
COPY replication replication
COPY client client
COPY server server
RUN cmake --preset image && cmake --build build-image --target triremed trireme
COPY deploy/image_files deploy/image_files
RUN deploy/image_files build/image /base-packages \
    build-image/bin/triremed build-image/bin/trireme

FROM ${DEBIAN}
COPY --from=build /src/build/image/ /
RUN useradd --system --no-log-init --uid 7420 --home-dir /var/lib/trireme trireme \
 && install -d -o trireme -g trireme /var/lib/trireme
USER trireme
VOLUME /var/lib/trireme
# Clients, peers, AWS clients, operations.
EXPOSE 7420 7425 4567 7480
ENTRYPOINT ["triremed"]
CMD ["--config", "/etc/trireme/node.yaml"]
