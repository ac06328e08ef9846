# A kitchen on one machine: three controllers, each with a mosquitto broker, and the main backend with PostgreSQL.
#
#   docker compose up                                   # the log of the service `site` shows how to get the tokens
#   docker compose --profile line up                    # with a line of simulated devices
#   docker compose --profile monitoring up              # with Prometheus (127.0.0.1:9090) and Grafana (127.0.0.1:3000)
#   MOSQUITTOS=0 docker compose --profile embedded up   # with Brigade's own brokers instead of mosquitto
#
# docs/start/compose.md explains the setup and its variables: KITCHEN, KITCHEN_BIND, KITCHEN_NAMES, KITCHEN_SPEED, MOSQUITTOS, BRIGADE_IMAGE and others.
# The file works with Compose 1.29 and 2. `make compose-test` tests it, and injects faults into its services.

x-hardened: &hardened
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # Docker can't distinguish exit codes, so it also restarts a service with an invalid configuration (2) or damaged storage (70). The delay
  # grows to at most a minute. These failed starts change nothing, and appear in `docker compose ps` and the log.
  restart: unless-stopped
  pids_limit: 512
  logging: { driver: json-file, options: { max-size: 10m, max-file: "5" } }

x-brigade: &brigade
  <<: *hardened
  image: ${BRIGADE_IMAGE:-brigade:latest}
  # Only the service `site` builds or pulls the image. Parallel builds of one tag can fail.
  pull_policy: never
  user: "7300:7300"
  tmpfs: ["/tmp:size=64m"]

# Services that write files for other services and then exit. Only these run as root, with three capabilities, because the files must belong to
# the other services' users.
x-provisioner: &provisioner
  <<: *brigade
  user: "0:0"
  cap_add: [CHOWN, DAC_OVERRIDE, FOWNER]
  restart: "no"
  mem_limit: 128m
  cpus: 1.0

x-controller: &controller
  <<: *brigade
  command: [controller, --config, /run/brigade/kitchen.toml]
  depends_on: { site: { condition: service_completed_successfully } }
  networks: [kitchen, backend]
  # Before a controller stops, it hands leadership over to another one.
  stop_grace_period: 30s
  mem_limit: 1g
  cpus: 2.0
  # Eight times the default CPU share: the other nodes replace a leader that is kept waiting.
  cpu_shares: 8192
  healthcheck:
    test: [CMD, brigade, health, "https://localhost:7400", --ca, /run/brigade/certs/ca.pem]
    interval: 5s
    timeout: 6s
    retries: 3
    start_period: 30s

x-controller-environment: &controller-environment
  BRIGADE_KITCHEN: ${KITCHEN:-main-street}
  BRIGADE_MENU__SPEED: ${KITCHEN_SPEED:-1}
  BRIGADE_LOG__FORMAT: ${LOG_FORMAT:-json}
  # Checking or rehearsing a backup needs more room than /tmp has.
  TMPDIR: /var/backups/brigade

x-copies: &copies "${BACKUP_COPIES:-no-copies}:/copies"

x-mosquitto: &mosquitto
  <<: *hardened
  image: eclipse-mosquitto:2.0.22
  user: "1883:1883"
  command: [mosquitto, -c, /run/brigade/brigade.conf]
  depends_on: { site: { condition: service_completed_successfully } }
  networks: [kitchen]
  # With the profile `embedded`, set MOSQUITTOS=0. Otherwise, both kinds of broker use the same ports, and startup fails.
  scale: ${MOSQUITTOS:-1}
  tmpfs: ["/tmp:size=16m"]
  mem_limit: 256m
  cpus: 1.0
  healthcheck:
    # The check sends no password. If the broker refuses the connection for that reason (exit code 5), TLS and MQTT are working.
    test: [CMD-SHELL, "mosquitto_sub -h localhost -p 8883 --cafile /run/brigade/certs/ca.pem -i health -t health -C 1 -W 3 2>/dev/null; [ $$? = 5 ]"]
    interval: 15s
    timeout: 5s
    retries: 3
    start_period: 10s

# A replacement for a mosquitto broker, with the same user, files, port and network name.
x-embedded: &embedded
  <<: *brigade
  profiles: [embedded]
  user: "1883:1883"
  # This user can't access the image's default working directory.
  working_dir: /
  command: [broker, --listen, "0.0.0.0:8883", --password-file, /run/brigade/brigade.passwd, --acl-file, /run/brigade/brigade.acl, --tls-dir, /run/brigade/certs]
  depends_on: { site: { condition: service_completed_successfully } }
  mem_limit: 256m
  cpus: 1.0
  healthcheck:
    test: [CMD, brigade, health, "mqtts://localhost:8883", --ca, /run/brigade/certs/ca.pem]
    interval: 15s
    timeout: 6s
    retries: 3
    start_period: 10s

services:
  site:
    <<: *provisioner
    build: { context: ., dockerfile: cluster/Dockerfile }
    pull_policy: if_not_present
    entrypoint: [/bin/sh]
    command: [/etc/brigade/first-start]
    network_mode: none
    environment:
      <<: *controller-environment
      BRIGADE_NODE: 1
      KITCHEN_NAMES: ${KITCHEN_NAMES:-}
      SIMULATED_LINE: ${SIMULATED_LINE:-yes}
      BACKUP_COPIES: ${BACKUP_COPIES:-}
    volumes:
      - ./cluster/compose:/etc/brigade:ro
      - site:/site
      - controller1-run:/give/controller1
      - controller2-run:/give/controller2
      - controller3-run:/give/controller3
      - mosquitto1-run:/give/mosquitto1
      - mosquitto2-run:/give/mosquitto2
      - mosquitto3-run:/give/mosquitto3
      - backend-run:/give/backend
      - postgres-run:/give/postgres
      - line-run:/give/line
      - grafana-run:/give/grafana

  controller1:
    <<: *controller
    environment: { <<: *controller-environment, BRIGADE_NODE: 1 }
    ports: ["${KITCHEN_BIND:-127.0.0.1}:${PORT_CONTROLLER1:-7401}:7400"]
    volumes: ["controller1-run:/run/brigade:ro", "controller1:/var/lib/brigade", "controller1-backups:/var/backups/brigade", *copies]

  controller2:
    <<: *controller
    environment: { <<: *controller-environment, BRIGADE_NODE: 2 }
    ports: ["${KITCHEN_BIND:-127.0.0.1}:${PORT_CONTROLLER2:-7402}:7400"]
    volumes: ["controller2-run:/run/brigade:ro", "controller2:/var/lib/brigade", "controller2-backups:/var/backups/brigade", *copies]

  controller3:
    <<: *controller
    environment: { <<: *controller-environment, BRIGADE_NODE: 3 }
    ports: ["${KITCHEN_BIND:-127.0.0.1}:${PORT_CONTROLLER3:-7403}:7400"]
    volumes: ["controller3-run:/run/brigade:ro", "controller3:/var/lib/brigade", "controller3-backups:/var/backups/brigade", *copies]

  mosquitto1:
    <<: *mosquitto
    ports: ["${KITCHEN_BIND:-127.0.0.1}:${PORT_MOSQUITTO1:-8881}:8883"]
    volumes: ["mosquitto1-run:/run/brigade:ro"]

  mosquitto2:
    <<: *mosquitto
    ports: ["${KITCHEN_BIND:-127.0.0.1}:${PORT_MOSQUITTO2:-8882}:8883"]
    volumes: ["mosquitto2-run:/run/brigade:ro"]

  mosquitto3:
    <<: *mosquitto
    ports: ["${KITCHEN_BIND:-127.0.0.1}:${PORT_MOSQUITTO3:-8883}:8883"]
    volumes: ["mosquitto3-run:/run/brigade:ro"]

  broker1:
    <<: *embedded
    networks: { kitchen: { aliases: [mosquitto1] } }
    ports: ["${KITCHEN_BIND:-127.0.0.1}:${PORT_MOSQUITTO1:-8881}:8883"]
    volumes: ["mosquitto1-run:/run/brigade:ro"]

  broker2:
    <<: *embedded
    networks: { kitchen: { aliases: [mosquitto2] } }
    ports: ["${KITCHEN_BIND:-127.0.0.1}:${PORT_MOSQUITTO2:-8882}:8883"]
    volumes: ["mosquitto2-run:/run/brigade:ro"]

  broker3:
    <<: *embedded
    networks: { kitchen: { aliases: [mosquitto3] } }
    ports: ["${KITCHEN_BIND:-127.0.0.1}:${PORT_MOSQUITTO3:-8883}:8883"]
    volumes: ["mosquitto3-run:/run/brigade:ro"]

  postgres:
    <<: *hardened
    image: postgres:15.14-bookworm
    user: "999:999"
    command: [postgres, -c, ssl=on, -c, ssl_cert_file=/run/brigade/node.pem, -c, ssl_key_file=/run/brigade/node.key]
    depends_on: { site: { condition: service_completed_successfully } }
    environment:
      POSTGRES_USER: brigade
      POSTGRES_DB: brigade
      POSTGRES_PASSWORD_FILE: /run/brigade/postgres-password
    networks: [database]
    tmpfs: ["/tmp:size=64m", "/var/run/postgresql:size=16m"]
    volumes: ["postgres-run:/run/brigade:ro", "postgres:/var/lib/postgresql/data"]
    shm_size: 128m
    mem_limit: 1g
    cpus: 2.0
    # On SIGINT, PostgreSQL closes all connections, writes its data and stops.
    stop_signal: SIGINT
    stop_grace_period: 60s
    healthcheck:
      test: [CMD-SHELL, "pg_isready -q -h localhost -U brigade -d brigade"]
      interval: 5s
      timeout: 5s
      retries: 5
      start_period: 60s

  postgres-backups:
    <<: *hardened
    image: postgres:15.14-bookworm
    user: "999:999"
    entrypoint: [/bin/sh]
    command: [/etc/brigade/dump-database]
    depends_on: { registration: { condition: service_completed_successfully } }
    networks: [database]
    # The image gives this directory to the database's user.
    working_dir: /var/lib/postgresql/data
    volumes: ["./cluster/compose:/etc/brigade:ro", "postgres-run:/run/brigade:ro", "postgres-backups:/var/lib/postgresql/data"]
    mem_limit: 256m
    cpus: 1.0
    healthcheck:
      test: [CMD-SHELL, "find . -name '*.dump' -mtime -2 | grep --quiet ."]
      interval: 15s
      start_period: 60s

  # Registers the kitchen and its token with the backend on every start. Registering them again changes nothing.
  registration:
    <<: *brigade
    command: [backend, register, "${KITCHEN:-main-street}", --config, /run/brigade/backend.toml, --token-file, /run/brigade/kitchen-token]
    depends_on: { postgres: { condition: service_healthy } }
    networks: [database]
    volumes: ["backend-run:/run/brigade:ro"]
    restart: "no"
    mem_limit: 256m
    cpus: 1.0

  backend:
    <<: *brigade
    command: [backend, --config, /run/brigade/backend.toml]
    depends_on: { registration: { condition: service_completed_successfully } }
    networks: [backend, database]
    ports: ["${KITCHEN_BIND:-127.0.0.1}:${PORT_BACKEND:-8080}:8080"]
    volumes: ["backend-run:/run/brigade:ro"]
    stop_grace_period: 30s
    mem_limit: 512m
    cpus: 1.0
    healthcheck:
      test: [CMD, brigade, health, "https://localhost:8080", --ca, /run/brigade/ca.pem]
      interval: 5s
      timeout: 6s
      retries: 3
      start_period: 30s

  line:
    <<: *brigade
    profiles: [line]
    command: [device, --line, /run/brigade/line.toml, --record, /var/lib/brigade/record.jsonl, --speed-pct, "${KITCHEN_SPEED:-1}00"]
    depends_on: { site: { condition: service_completed_successfully } }
    networks: [kitchen]
    volumes: ["line-run:/run/brigade:ro", "line:/var/lib/brigade"]
    mem_limit: 256m
    cpus: 1.0

  # Creates a viewer token for Prometheus once the kitchen has a leader.
  viewer-token:
    <<: *provisioner
    profiles: [monitoring]
    entrypoint: [/bin/sh]
    command: [/etc/brigade/viewer-token]
    depends_on: { controller1: { condition: service_healthy } }
    networks: [kitchen]
    volumes: ["./cluster/compose:/etc/brigade:ro", "controller1-run:/run/brigade:ro", "prometheus-run:/give/prometheus"]

  prometheus:
    <<: *hardened
    image: prom/prometheus:v2.55.1
    profiles: [monitoring]
    user: "65534:65534"
    command: [--config.file=/etc/prometheus/prometheus.yml, --storage.tsdb.path=/prometheus, --storage.tsdb.retention.time=30d]
    depends_on: { viewer-token: { condition: service_completed_successfully } }
    networks: [kitchen, backend, monitoring]
    ports: ["${KITCHEN_BIND:-127.0.0.1}:${PORT_PROMETHEUS:-9090}:9090"]
    volumes:
      - ./cluster/compose/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./cluster/monitoring/alerts.yml:/etc/prometheus/alerts.yml:ro
      - prometheus-run:/run/brigade:ro
      - prometheus:/prometheus
    mem_limit: 1g
    cpus: 1.0

  grafana:
    <<: *hardened
    image: grafana/grafana:11.4.0
    profiles: [monitoring]
    user: "472:0"
    depends_on: { site: { condition: service_completed_successfully } }
    environment:
      GF_SECURITY_ADMIN_PASSWORD__FILE: /run/brigade/grafana-password
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
    networks: [monitoring]
    ports: ["${KITCHEN_BIND:-127.0.0.1}:${PORT_GRAFANA:-3000}:3000"]
    tmpfs: ["/tmp:size=64m"]
    volumes:
      - ./cluster/compose/grafana/datasource.yml:/etc/grafana/provisioning/datasources/brigade.yml:ro
      - ./cluster/compose/grafana/dashboards.yml:/etc/grafana/provisioning/dashboards/brigade.yml:ro
      - ./cluster/monitoring/grafana-kitchen.json:/var/lib/brigade-dashboards/kitchen.json:ro
      - grafana-run:/run/brigade:ro
      - grafana:/var/lib/grafana
    mem_limit: 512m
    cpus: 1.0

networks:
  # Controllers, brokers and devices.
  kitchen:
  # Controllers and the main backend.
  backend:
  # The backend and its database, without access to other networks.
  database: { internal: true }
  monitoring:

volumes:
  # CA keys, the signing key, tokens and device keys. Only the service `site` mounts this volume. Back it up.
  site:
  controller1:
  controller2:
  controller3:
  # Apart from the data, so that they outlive its removal.
  controller1-backups:
  controller2-backups:
  controller3-backups:
  postgres-backups:
  # Stays empty. It takes the place of the directory BACKUP_COPIES, if that variable is not set.
  no-copies:
  postgres:
  line:
  prometheus:
  grafana:
  # The files that `site` creates for each service.
  controller1-run:
  controller2-run:
  controller3-run:
  mosquitto1-run:
  mosquitto2-run:
  mosquitto3-run:
  backend-run:
  postgres-run:
  line-run:
  prometheus-run:
  grafana-run:
