# Three nodes on one host, with tokens and TLS:
#   podman compose -f deploy/container/compose.yaml up --build
#   podman compose -f deploy/container/compose.yaml exec lattice-1 lattice status
# For a cluster that keeps its membership in PostgreSQL, add LATTICE_MEMBERSHIP to x-environment and keep its service 'postgres':
#   LATTICE_MEMBERSHIP: "postgresql=Host=postgres;Database=lattice;Username=lattice;Password=..."
name: lattice

x-container: &container
  image: lattice
  build:
    context: ../..
    dockerfile: deploy/container/Containerfile
  read_only: true
  tmpfs:
    - /tmp
    - /etc/lattice:mode=1777
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  depends_on:
    setup: { condition: service_completed_successfully }
  restart: on-failure
  # Also in the image, but podman drops it there unless the image is built with '--format docker'.
  healthcheck:
    test: ["CMD", "healthcheck.sh"]
    interval: 10s
    timeout: 5s
    start_period: 2m
  stop_grace_period: 15s
  ulimits:
    nofile: 262144

x-environment: &environment
  LATTICE_PEERS: "1=lattice-1:5001 2=lattice-2:5001 3=lattice-3:5001"

services:
  # Creates the credentials at the first start. Its volume keeps them.
  setup:
    <<: *container
    entrypoint:
      - sh
      - -c
      - test -d /var/lib/lattice/setup || lattice cert init /var/lib/lattice/setup --peer 1=lattice-1:5001 --peer 2=lattice-2:5001 --peer 3=lattice-3:5001
    healthcheck: { disable: true }
    volumes: ["credentials:/var/lib/lattice"]

  lattice-1:
    <<: *node
    hostname: lattice-1
    environment: { <<: *environment, LATTICE_NODE: "1", LATTICE_SECRETS: /run/credentials/setup/hosts/lattice-1 }
    volumes: ["lattice-1:/var/lib/lattice", "credentials:/run/credentials:ro"]
    ports: ["127.0.0.1:9001:9001"]

  lattice-2:
    <<: *node
    hostname: lattice-2
    environment: { <<: *environment, LATTICE_NODE: "2", LATTICE_SECRETS: /run/credentials/setup/hosts/lattice-2 }
    volumes: ["lattice-2:/var/lib/lattice", "credentials:/run/credentials:ro"]
    ports: ["127.0.0.1:9002:9001"]

  lattice-3:
    <<: *node
    hostname: lattice-3
    environment: { <<: *environment, LATTICE_NODE: "3", LATTICE_SECRETS: /run/credentials/setup/hosts/lattice-3 }
    volumes: ["lattice-3:/var/lib/lattice", "credentials:/run/credentials:ro"]
    ports: ["127.0.0.1:9003:9001"]

volumes:
  credentials:
  lattice-1:
  lattice-2:
  lattice-3:
