# The image for all Brigade services in docker-compose.yml.
#
#   docker build -f cluster/Dockerfile -t brigade .    # builds the program from source; see "Build times" in docs/develop/performance.md
#   make image                                         # builds the program on this machine, and copies it into the image
#
# Both images consist of the stage `base` and the program. `make compose-test` tests only the image from `make image`.

FROM debian:bookworm-slim AS debian
# Remove packages that Brigade's containers don't need: the package manager, Perl, login and file system tools. Keep the libraries that the program
# is linked against: libc, libm, libgcc and libstdc++. dpkg's package list remains correct, so that vulnerability scanners can use it. This step needs
# no network. The user ID is fixed, so that volumes keep their owner.
# The converters for legacy character sets (gconv) go too, because every text is UTF-8.
# The same base image and program must produce the same layers, so no layer may contain the build time. This step therefore avoids useradd, which
# records the date. Likewise, the program and the CAs are copied to the root directory, because any other directory would get the current time.
RUN dpkg --force-all --purge apt libapt-pkg6.0 gpgv libgnutls30 libp11-kit0 libhogweed6 libnettle8 libgmp10 libidn2-0 libunistring2 \
        e2fsprogs libext2fs2 logsave adduser passwd login mount util-linux util-linux-extra tzdata perl-base debconf >/dev/null 2>&1 \
 && rm -rf /var/log/* /var/cache/* /var/lib/apt /var/lib/dpkg/*-old /etc/apt /etc/passwd- /etc/group- /etc/shadow- /etc/gshadow- \
 && rm -rf /usr/lib/*/gconv \
 && echo 'brigade:x:7300:7300::/var/lib/brigade:/usr/sbin/nologin' >>/etc/passwd \
 && echo 'brigade:x:7300:' >>/etc/group \
 && install -d -o brigade -g brigade -m 0700 /var/lib/brigade \
 && install -d /etc/ssl/certs \
 && ln -sf /ca-certificates.crt /etc/ssl/certs/ca-certificates.crt \
 && ln -s /brigade /usr/local/bin/brigade \
 && { find / -xdev ! -path '/dev/*' ! -path '/proc/*' ! -path '/sys/*' -exec touch -h -d @0 {} + 2>/dev/null || true; }

FROM scratch AS base
COPY --from=debian / /
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
USER 7300:7300
WORKDIR /var/lib/brigade
STOPSIGNAL SIGTERM
ENTRYPOINT ["brigade"]
CMD ["--help"]

# `--target prebuilt` copies an existing program from the build context. Both images get the public CAs, for webhooks and databases.
FROM base AS prebuilt
COPY ca-certificates.crt /ca-certificates.crt
COPY brigade /brigade

FROM rust:1.95-bookworm AS builder
RUN apt-get update \
 && apt-get install -y --no-install-recommends libclang1-14 libclang-common-14-dev \
 && rm -rf /var/lib/apt/lists/*
WORKDIR /build
COPY . .
# Remove this stage's paths from the program, so that the same source produces the same program everywhere.
RUN RUSTFLAGS="--remap-path-prefix=/build=. --remap-path-prefix=/usr/local/cargo=cargo" cargo build --release --locked --bin brigade \
 && strip target/release/brigade \
 && touch -d @0 target/release/brigade

FROM base
COPY --from=builder /etc/ssl/certs/ca-certificates.crt /ca-certificates.crt
COPY --from=builder /build/target/release/brigade /brigade
