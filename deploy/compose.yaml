# Three nodes on one machine, for development. To survive a machine failure, a cluster needs three machines.
#
#   docker build --tag dengine --file deploy/Dockerfile dist/target
#   docker compose --file deploy/compose.yaml up --detach --wait
#   docker compose --file deploy/compose.yaml exec n1 dengine status
#
# Clients on the host must list all three published ports. The members advertise the names n1, n2 and n3, which
# resolve only inside the containers:
#
#   export DENGINE_ENDPOINTS=127.0.0.1:9081,127.0.0.1:9082,127.0.0.1:9083
name: dengine

x-node: &node
  image: dengine
  restart: unless-stopped
  # A graceful shutdown takes several seconds: the node transfers leadership and finishes in-flight requests.
  stop_grace_period: 60s
  # The maximum heap size is a percentage of this limit.
  mem_limit: 1g
  # Each node has a volume for /tmp, from which RocksDB loads its native library. A backup that is piped through
  # `docker compose exec` is stored there while the command runs, and a tmpfs would count toward the memory limit.
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  healthcheck:
    test: [CMD, /opt/dengine/deploy/probe, /readyz]
    interval: 5s
    timeout: 5s
    start_period: 60s

x-settings: &settings
  # Plaintext is acceptable only because the ports below are published on loopback.
  DENGINE__SECURITY__TLS__MODE: "off"
  DENGINE_OPTS: -XX:MaxRAMPercentage=60
  DENGINE__CLUSTER__INITIAL_CLUSTER: 1=n1:9081,2=n2:9081,3=n3:9081
  # The nodes share one volume for their hourly backups. They do not create a new cluster while it has any, so to start
  # over, remove all volumes with `down --volumes`.
  DENGINE__BACKUP__DIRECTORY: /var/backups/dengine

services:
  n1:
    <<: *node
    environment: { <<: *settings, DENGINE__CLUSTER__NODE_ID: "1" }
    volumes: ["n1:/var/lib/dengine", "backups:/var/backups/dengine", "/tmp"]
    # The client port and the monitoring port. They are bound to loopback because TLS and authentication are off.
    ports: ["127.0.0.1:9081:9081", "127.0.0.1:9091:9082"]
  n2:
    <<: *node
    environment: { <<: *settings, DENGINE__CLUSTER__NODE_ID: "2" }
    volumes: ["n2:/var/lib/dengine", "backups:/var/backups/dengine", "/tmp"]
    ports: ["127.0.0.1:9082:9081", "127.0.0.1:9092:9082"]
  n3:
    <<: *node
    environment: { <<: *settings, DENGINE__CLUSTER__NODE_ID: "3" }
    volumes: ["n3:/var/lib/dengine", "backups:/var/backups/dengine", "/tmp"]
    ports: ["127.0.0.1:9083:9081", "127.0.0.1:9093:9082"]

volumes:
  n1:
  n2:
  n3:
  backups:
