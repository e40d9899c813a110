# syntax=docker/dockerfile:1
# An image with the simulator, for kubernetes.yaml. From the root of the source tree:
#
#   docker build -f packaging/campaigns/Dockerfile -t drumlin-sim:0.2.0 .
FROM debian:12
WORKDIR /src
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY tools/deps tools/toolchain tools/
RUN tools/deps && tools/toolchain /opt/toolchain /usr/local/bin
COPY . .
RUN cmake --preset release && ninja -C build/release drumlin-sim && ln -s /src/build/release/bin/drumlin-sim /usr/bin
USER 10001:10001
WORKDIR /tmp
ENTRYPOINT ["drumlin-sim"]
