services:
  gitea:
    image: apps/gitea:1
    restart: always
    environment:
      ROOT_URL: http://${MYCELIUM_HOST}:3000/
    ports: ['3000:3000']
    volumes:
      - gitea:/data
      - /etc/timezone:/etc/timezone:ro
      - /etc/localtime:/etc/localtime:ro
volumes:
  gitea:
