services:
  prometheus:
    image: apps/prometheus:1
    restart: unless-stopped
    ports: ['9090:9090']
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - prometheus:/prometheus
  node-exporter:
    image: apps/prometheus:1
    restart: unless-stopped
    command: [prometheus-node-exporter, --path.procfs=/host/proc, --path.sysfs=/host/sys]
    expose: [9100]
    volumes:
      - /proc:/host/proc:ro
      - /sys:/host/sys:ro
volumes:
  prometheus:
