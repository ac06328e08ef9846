# The image for all Brigade services in docker-compose.yml.
#
#   docker build -f cluster/Dockerfile -t brigade .    # builds the program from source; see "Build times" in docs/develop/performance.md
#   make image                                         # builds the program on this machine, and copies it into the image
#
# Both images consist of the stage `base`, the program, the public CAs and the licences. `make compose-test` builds both.
# The file needs no BuildKit, because Debian 12's Docker and Compose don't use it.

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
 && install -d -o brigade -g brigade -m 0700 /var/lib/brigade /var/backups/brigade \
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

# `--target prebuilt` takes the files that scripts/image has put into the build context. This step names none of them, because a builder
# without BuildKit also runs it for a build from source.
FROM base AS prebuilt
COPY . /

FROM rust:1.100-bookworm AS toolchain
RUN apt-get update \
 && apt-get install -y --no-install-recommends libclang1-14 libclang-common-14-dev \
 && rm -rf /var/lib/apt/lists/*
WORKDIR /build
# Remove these stages' paths from the program, so that the same source produces the same program everywhere.
ENV RUSTFLAGS="--remap-path-prefix=/build=. --remap-path-prefix=/usr/local/cargo=cargo"

# The workspace without its code: the manifests, and an empty program in the place of each crate. A change to the code leaves this outline
# the same, so Docker keeps the two stages that start from it.
FROM toolchain AS outline
COPY . .
RUN mkdir /outline \
 && cp --parents -r .cargo Cargo.lock $(find . -name Cargo.toml) /outline \
 && cargo metadata --no-deps --format-version 1 | grep -oP '"src_path":"/build/\K[^"]+' \
  | while read -r file; do echo 'fn main() {}' | install -D -m 0644 /dev/stdin "/outline/$file"; done

FROM toolchain AS libraries
COPY --from=outline /outline .
RUN cargo build --release --locked --bin brigade

FROM toolchain AS licences
COPY --from=outline /outline .
COPY scripts/licences scripts/licences
RUN mkdir /files \
 && scripts/licences/generate /files \
 && cp /etc/ssl/certs/ca-certificates.crt /files \
 && cp /usr/share/doc/ca-certificates/copyright /files/ca-certificates.copyright \
 && touch -d @0 /files/*

FROM libraries AS builder
COPY . .
# Cargo compares the times of files, and would take the empty programs for newer than the code.
RUN find build.rs src crates -name '*.rs' -exec touch {} + \
 && cargo build --release --locked --bin brigade \
 && touch -d @0 target/release/brigade

FROM base
COPY --from=licences /files /
COPY --from=builder /build/target/release/brigade /brigade
