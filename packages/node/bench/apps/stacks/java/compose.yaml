services:
  tomcat:
    image: apps/tomcat:1
    restart: unless-stopped
    ports: ['8080:8080']
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, 'http://127.0.0.1:8080/']
      interval: 30s
      timeout: 10s
      start_period: 120s
