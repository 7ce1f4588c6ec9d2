# The image of Trireme: the release archive on Debian.
#
#   docker build -f deploy/Dockerfile -t trireme .
ARG DEBIAN=debian:trixie-slim
# Begin: only in a checkout, where the archive has to be built first.
ARG MICROMAMBA=mambaorg/micromamba:2

FROM ${MICROMAMBA} AS micromamba

FROM ${DEBIAN} AS build
COPY --from=micromamba /bin/micromamba /usr/local/bin/
RUN apt-get update -qq \
 && apt-get install -y -qq --no-install-recommends ca-certificates python3-pip
# A PEM file in the build context, if downloads need a private CA. COPY needs a
# source even without one.
ARG CA_BUNDLE
COPY ${CA_BUNDLE:-LICENSE} /ca-bundle
ENV PIP_CERT=/etc/ssl/certs/ca-certificates.crt \
    MAMBA_SSL_VERIFY=/etc/ssl/certs/ca-certificates.crt
RUN [ -z "$CA_BUNDLE" ] || cat /ca-bundle >>"$PIP_CERT"
WORKDIR /src
COPY deploy/pinned deploy/pinned
RUN deploy/pinned/install
COPY . .
RUN deploy/release archive \
 && mkdir /release \
 && tar -C /release --strip-components=1 -xf build-pinned/release/*.tar.gz
# End

FROM ${DEBIAN}
COPY --from=build /release/lib/trireme /usr/local/lib/trireme
COPY --from=build /release/bin /usr/local/bin
COPY --from=build /release/share/doc/trireme-server /usr/local/share/doc/trireme-server
COPY --from=build /release/deploy/ca-certificates.crt /etc/ssl/certs/
RUN groupadd --gid 7420 trireme \
 && useradd --no-log-init --uid 7420 --gid 7420 --home-dir /var/lib/trireme trireme \
 && install -d -o trireme -g trireme /var/lib/trireme
USER trireme
VOLUME /var/lib/trireme
# Clients, peers, AWS clients, operations.
EXPOSE 7420 7425 4567 7480
ENTRYPOINT ["triremed"]
CMD ["--config", "/etc/trireme/node.yaml"]
