# Runs three nodes on 127.0.0.1, ports 7401 to 7403, and the web UI on http://127.0.0.1:7480/.
# Access control is off, so this file is for development. In this directory: docker compose up.
# See "Containers" in docs/operate/install.md.
name: quorder

x-environment: &environment
  QUORDER_CLUSTER: orders
  QUORDER_ENDPOINTS: &nodes node-1:7401,node-2:7401,node-3:7401

x-node-environment: &node-environment
  <<: *environment
  QUORDER_JOIN: *nodes # A node with an empty volume can only join as a new member.
  QUORDER_SECRET_FILE: /var/lib/quorder/secret

x-container: &container
  image: quorder:0.10.0
  pull_policy: never # The service `setup` builds it.
  read_only: true
  tmpfs: [/tmp] # For the temporary files of quorderctl.
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-server: &server
  <<: *container
  depends_on:
    setup: {condition: service_completed_successfully}
  restart: unless-stopped
  stop_grace_period: 30s

x-node: &node
  <<: *server
  command: [--listen, "0.0.0.0:7401"]
  mem_limit: 1g # The node sizes its caches and buffers from the limit.

services:
  setup:
    <<: *container
    build: {context: .., dockerfile: cluster/Containerfile}
    command: [container-setup, /mnt]
    environment:
      <<: *environment
      QUORDER_MEMBERS: 1=node-1:7401 2=node-2:7401 3=node-3:7401
    network_mode: none
    tmpfs: [/tmp, /var/lib/quorder] # Otherwise each new container leaves an anonymous volume.
    volumes: ["node-1:/mnt/1", "node-2:/mnt/2", "node-3:/mnt/3"]
  node-1:
    <<: *node
    environment: {<<: *node-environment, QUORDER_ADDRESS: "node-1:7401"}
    ports: ["127.0.0.1:7401:7401"]
    volumes: ["node-1:/var/lib/quorder"]
  node-2:
    <<: *node
    environment: {<<: *node-environment, QUORDER_ADDRESS: "node-2:7401"}
    ports: ["127.0.0.1:7402:7401"]
    volumes: ["node-2:/var/lib/quorder"]
  node-3:
    <<: *node
    environment: {<<: *node-environment, QUORDER_ADDRESS: "node-3:7401"}
    ports: ["127.0.0.1:7403:7401"]
    volumes: ["node-3:/var/lib/quorder"]
  gate:
    <<: *server
    command: [quorder-gate, --listen, "0.0.0.0:7480", --allow-host, gate]
    environment: *environment
    ports: ["127.0.0.1:7480:7480"]
    tmpfs: [/tmp, /var/lib/quorder]

volumes: {node-1: {}, node-2: {}, node-3: {}}
