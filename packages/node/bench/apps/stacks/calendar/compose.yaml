services:
  radicale:
    image: apps/radicale:1
    restart: unless-stopped
    user: app
    ports: ['5232:5232']
    volumes: ['radicale:/data']
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, 'http://127.0.0.1:5232/.web/']
      interval: 30s
volumes:
  radicale:
