# Builds the server image from the archive that dist/build creates. The last argument is the archive's directory:
#
#   docker build --tag dengine --file deploy/Dockerfile dist/target
#
# The server starts only with a certificate (DENGINE__SECURITY__TLS__CERTIFICATE, __KEY and __AUTHORITY), or if you choose
# plaintext. These commands run a single-node cluster in plaintext, and publish no port:
#
#   docker run --rm --volume n1:/var/lib/dengine dengine init
#   docker run --name n1 --volume n1:/var/lib/dengine --env DENGINE__SECURITY__TLS__MODE=off --stop-timeout 60 dengine
#   docker exec n1 dengine put greeting hello
#
# Backups need a volume of their own, so the image does not enable them. For production, add:
# --volume n1-backups:/var/backups/dengine --env DENGINE__BACKUP__DIRECTORY=/var/backups/dengine
#
# The root file system may be read-only, but RocksDB loads its native library from /tmp, and jcmd needs /tmp too:
# --read-only --volume /tmp

# Debian provides sh, sed, readlink, libc and libstdc++ for the launcher and RocksDB, and bash for the probe.
FROM debian:13-slim

LABEL org.opencontainers.image.title="d-engine" \
  org.opencontainers.image.description="A Raft consensus engine and key-value coordination store" \
  org.opencontainers.image.licenses="Apache-2.0"

# ADD unpacks the archive and preserves modification times, without which Java would ignore lib/dengine.aot.
# The pattern matches the one archive that includes Java, for either x64 or arm64.
ADD dengine-*-linux-*64.tar.gz /opt/

# A numeric user id lets Kubernetes verify runAsNonRoot. A new volume inherits the owner of the directory.
RUN ln -s /opt/dengine-* /opt/dengine \
  && ln -s /opt/dengine/bin/dengine /usr/local/bin/dengine \
  && install -D -m 644 /opt/dengine/deploy/container.toml /etc/dengine/dengine.toml \
  && echo 'dengine:x:10001:' >>/etc/group \
  && echo 'dengine:x:10001:10001::/var/lib/dengine:/usr/sbin/nologin' >>/etc/passwd \
  && install -d -m 700 -o dengine -g dengine /var/lib/dengine /var/backups/dengine

ENV DENGINE_CONFIG=/etc/dengine/dengine.toml
USER 10001:10001
WORKDIR /var/lib/dengine
VOLUME /var/lib/dengine
EXPOSE 9081 9082

# Some supervisors kill unhealthy containers, so this checks liveness rather than readiness.
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s CMD ["/opt/dengine/deploy/probe", "/livez"]

# The launcher starts the JVM with exec, so the server receives SIGTERM directly.
ENTRYPOINT ["/opt/dengine/bin/dengine"]
CMD ["server"]
