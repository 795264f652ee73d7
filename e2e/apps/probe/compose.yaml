# Each service prints what a container with its rights gets from its host: `sh /probe.sh SERVICE`.
x-probe: &probe
  image: apps/probe:1
  command: [sleep, 1d]
  init: true

services:
  plain:
    <<: *probe
    volumes: ['./probe.sh:/probe.sh:ro']
  network:
    <<: *probe
    cap_add: [NET_ADMIN]
    volumes: ['./probe.sh:/probe.sh:ro']
  loader:
    <<: *probe
    cap_add: [NET_ADMIN, SYS_MODULE]
    volumes: ['./probe.sh:/probe.sh:ro', '/lib/modules:/lib/modules:ro']
  host:
    <<: *probe
    privileged: true
    network_mode: host
    pid: host
    volumes: ['./probe.sh:/probe.sh:ro', '/lib/modules:/lib/modules:ro']
