# The image of `make image`, for machines that have a container engine but no Debian 12:
#
#   docker build -f Containerfile -t troupe .

FROM debian:12 AS build
RUN apt-get update && apt-get install -y --no-install-recommends make umoci
WORKDIR /troupe
COPY . .
RUN make image
RUN mkdir oci && tar -xf build/packages/troupe_*.oci.tar -C oci \
  && umoci raw unpack --image "oci:$(umoci list --layout oci)" rootfs

FROM scratch
COPY --from=build /troupe/rootfs /
ENV PATH=/usr/bin
USER 65532:65532
WORKDIR /var/lib/troupe
VOLUME /var/lib/troupe
EXPOSE 6400/tcp 6455/tcp 7400/tcp 8400/tcp
ENTRYPOINT ["/usr/bin/troupe"]
CMD ["--help"]
