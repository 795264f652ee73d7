/** A small project in the dialect of each app store. Each serves a page that shows what it got. */

export interface StoreTemplate {
  /** The contents by path. `IMAGE` stands for an image with BusyBox, and `ROOT` for a directory. */
  readonly files: Readonly<Record<string, string>>
  readonly port: number
  /** The page. `HOST` stands for the project's name on the LAN. */
  readonly page: string
}

/** Returns the keys of a service that serves the output of a script on port 8000. */
const serving = (script: string): string => `image: IMAGE
    stop_signal: SIGKILL
    command: [sh, -c, 'set -e; { ${script}; } > /tmp/index.html; exec httpd -f -p 8000 -h /tmp']`

const GARDEN_CHECKS = 'cat /web.conf; touch /beds/one /in/two; ls -A /beds'

export const STORE_TEMPLATES: Readonly<Record<string, StoreTemplate>> = {
  umbrel: {
    files: {
      'umbrel-app.yml': 'id: garden\nport: 3456\n',
      'exports.sh': 'export APP_GARDEN_IP="10.21.21.7"\n',
      'web.conf.template': 'url=$DEVICE_DOMAIN_NAME:$APP_PROXY_PORT seed=$APP_SEED\n',
      'data/beds/.gitkeep': '',
      'docker-compose.yml': `services:
  app_proxy:
    environment: {APP_HOST: garden_web_1, APP_PORT: 8000}
  web:
    ${serving(`${GARDEN_CHECKS}; wget -qO- garden_store_1:8000`)}
    user: "1000:1000"
    restart: on-failure
    depends_on: [store]
    volumes:
      - \${APP_DATA_DIR}/web.conf:/web.conf:ro
      - \${APP_DATA_DIR}/data/beds:/beds
      - \${UMBREL_ROOT}/data/storage/downloads:/in
  store:
    ${serving('true')}
    networks: {default: {ipv4_address: $APP_GARDEN_IP}}`,
    },
    port: 3_456,
    page: 'url=HOST:3456 seed=[\\da-f]{64}\none\n',
  },
  runtipi: {
    files: {
      'config.json': JSON.stringify({
        port: 8_117,
        form_fields: [{ type: 'random', min: 20, env_variable: 'FEEDS_DB' }],
      }),
      'docker-compose.yml': `services:
  feeds:
    ${serving('touch /data/made; echo ${APP_PROTOCOL}://${APP_DOMAIN} ${FEEDS_DB}')}
    user: "1234"
    ports: ["\${APP_PORT}:8000"]
    volumes: ["\${APP_DATA_DIR}/data/feeds:/data"]
    networks: [tipi_main_network]`,
    },
    port: 8_117,
    page: 'http://HOST:8117 [\\da-f]{20}\n',
  },
  casaos: {
    files: {
      'docker-compose.yml': `name: board
services:
  board:
    ${serving('touch /config/made; id -u')}
    user: $PUID:$PGID
    network_mode: host
    devices: [/dev/dri:/dev/dri]
    volumes: [{type: bind, source: ROOT/DATA/AppData/$AppID, target: /config}]
x-casaos: {main: board, port_map: "8000"}`,
    },
    port: 8_000,
    page: '1000\n',
  },
  coolify: {
    files: {
      'compose.yaml': `# slogan: Greets.
services:
  site:
    ${serving('/greet; echo ${SERVICE_FQDN_SITE} ${SERVICE_PASSWORD_SITE}; ls -d /inbox')}
    environment: [SERVICE_URL_SITE_8000]
    volumes:
      - pages:/pages
      - {type: bind, source: ./inbox, target: /inbox, is_directory: true}
      - type: bind
        source: ./greet
        target: /greet
        content: |
          #!/bin/sh
          echo "hello from $0"`,
    },
    port: 80,
    page: 'hello from /greet\nHOST \\w{32}\n/inbox\n',
  },
  dokploy: {
    files: {
      'template.toml': `[variables]
main = "\${domain}"
secret = "\${password:24}"
[[config.domains]]
serviceName = "wiki"
port = 8_000
host = "\${main}"
[config.env]
URL = "http://\${main}"
SECRET = "\${secret}"
[[config.mounts]]
filePath = "/conf/secret"
content = "\${secret}"
[[config.mounts]]
filePath = "/conf/plain"
content = "plain "`,
      'docker-compose.yml': `services:
  wiki:
    ${serving('cat /conf/plain; echo $$URL $$SECRET; grep -cx $$SECRET /conf/secret')}
    env_file: [.env]
    volumes: ["../files/conf:/conf:ro"]`,
    },
    port: 80,
    page: 'plain http://HOST \\w{24}\n1\n',
  },
}
