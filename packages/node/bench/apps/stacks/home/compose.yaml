# The image of Node-RED has a health check of its own: Node starts every 30 s.
services:
  node-red:
    image: apps/node-red:1
    restart: unless-stopped
    environment: [TZ=Europe/Amsterdam]
    ports: ['1880:1880']
    volumes: ['node-red:/data']
    depends_on: [mosquitto]
  mosquitto:
    image: apps/mosquitto:1
    restart: unless-stopped
    ports: ['1883:1883']
    volumes:
      - ./mosquitto.conf:/mosquitto/config/mosquitto.conf
      - mosquitto:/mosquitto/data
volumes:
  node-red:
  mosquitto:
