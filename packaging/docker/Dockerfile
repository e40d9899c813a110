# syntax=docker/dockerfile:1
# The image of tools/image, made by a container engine instead. From the root of the source tree:
#
#   docker build -f packaging/docker/Dockerfile -t drumlin:0.2.0 --build-arg COMMIT=$(git rev-parse HEAD) \
#     --build-arg SOURCE_DATE_EPOCH=$(git log -1 --format=%ct) .
# Not a slim image: those lack /usr/share/doc, which has the licences of the libraries.
FROM debian:12 AS build
ARG COMMIT=""
ARG SOURCE_DATE_EPOCH=0
ENV DRUMLIN_COMMIT=$COMMIT SOURCE_DATE_EPOCH=$SOURCE_DATE_EPOCH
WORKDIR /src
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY tools/deps tools/toolchain tools/
RUN tools/deps && tools/toolchain /opt/toolchain /usr/local/bin
COPY . .
# /data is copied apart, below: only --chown keeps its owner with every builder.
RUN tools/image --root /image && mkdir /volumes && mv /image/data* /volumes/

FROM scratch
COPY --from=build /image/ /
COPY --from=build --chown=10001:10001 /volumes/ /
LABEL org.opencontainers.image.title="Drumlin" \
      org.opencontainers.image.description="strongly consistent, S3-compatible object store" \
      org.opencontainers.image.licenses="Apache-2.0"
ENV PATH=/usr/bin
USER 10001:10001
WORKDIR /data
VOLUME /data
EXPOSE 9000 9001 9002
ENTRYPOINT ["/usr/bin/drumlin"]
CMD ["server", "--data", "/data", "--listen", "0.0.0.0"]
