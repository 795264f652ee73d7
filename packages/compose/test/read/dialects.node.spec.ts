import { prepareComposeProgram } from '@mycelium/images'
import { beforeAll, describe, expect, it } from 'vitest'
import { read } from './folder-kit.ts'

beforeAll(async () => void (await prepareComposeProgram()), 600_000)

const HOST = '${MYCELIUM_HOST}'

describe('an Umbrel app', () => {
  const compose = `services:
  app_proxy: {environment: {APP_HOST: $APP_GARDEN_IP, APP_PORT: 4200}}
  web:
    image: web
    env_file: \${APP_DATA_DIR}/settings.env
    environment:
      - KEY=$APP_GARDEN_KEY
      - URL=http://$APP_DOMAIN:$APP_PROXY_PORT
      - RUN=$APP_GARDEN_RUN
    networks: {default: {ipv4_address: $APP_GARDEN_IP}}
    volumes: ["\${APP_DATA_DIR}/web.conf:/web.conf", "\${UMBREL_ROOT}/data/storage/downloads:/in"]
  db: {image: db, volumes: ["\${APP_DATA_DIR}/data/db:/db", "\${APP_DATA_DIR}/data/new:/new"]}`

  it('gets its port, names, variables and files, and runs no script', async () => {
    const { source, ports, warnings, textOf } = await read({
      'docker-compose.yml': compose,
      'umbrel-app.yml': 'id: garden\nport: 3456\ndependencies:\n  - sensors\n',
      'exports.sh': `export APP_GARDEN_NET=10.21.21
export APP_GARDEN_IP="\${APP_GARDEN_NET:?no network}.7" # fixed
export APP_GARDEN_KEY=$(derive_entropy "garden" | head -c32)
export APP_GARDEN_RUN="$(hostname)"`,
      'web.conf.template': 'listen $APP_GARDEN_IP',
      'settings.env': 'MODE=1',
      'data/db/.gitkeep': '',
      'hooks/pre-start': '',
    })
    expect(ports).toEqual(['web 3456:4200'])
    expect(source.passwords).toEqual([{ name: 'APP_GARDEN_KEY', form: 'hex', length: 32 }])
    expect(Object.keys(source.model.services)).toEqual(['db', 'web'])
    expect(source.model).toMatchObject({
      networks: { default: { ipam: { config: [{ subnet: '10.21.0.0/16' }] } } },
      services: {
        db: { networks: { default: { aliases: ['garden_db_1'] } } },
        web: { environment: { MODE: '1', RUN: '', URL: `http://${HOST}:3456` } },
      },
    })
    expect(source.files.map(({ path, uid }) => `${path} ${uid}`)).toEqual(
      ['data', 'data/db', 'data/new', 'web.conf'].map((path) => `${path} 1000`),
    )
    expect(await textOf('web.conf')).toBe('listen 10.21.21.7')
    expect(source.hostDirectories).toMatchObject([{ uid: 1_000 }])
    for (const part of ["Umbrel's login does not", 'scripts are not run', "needs Umbrel's sensors"])
      expect(warnings.join('\n')).toContain(part)
  })

  it('is known by its proxy alone, and keeps the container names that it uses', async () => {
    const { source, ports } = await read({
      'compose.yaml': `services:
  app_proxy: {environment: {APP_HOST: shop_web_1, APP_PORT: 4200}}
  web: {image: web, command: shop_db_1}
  db: {image: db}`,
    })
    expect(ports).toEqual(['web 4200:4200'])
    expect(source.model.services['db']?.['networks']).toEqual({
      default: { aliases: ['shop_db_1'] },
    })
  })

  it('is refused if it needs the variables of another app', async () => {
    const files = {
      'compose.yaml': 'services: {web: {image: web, command: $APP_BLOCK_STORE_IP}}',
      'umbrel-app.yml': 'id: garden\ndependencies: [block-store]',
    }
    await expect(read(files)).rejects.toThrow(
      /Umbrel's block-store.*set APP_BLOCK_STORE_IP in .env/,
    )
  })
})

describe('a Runtipi app', () => {
  it('gets its port and settings from config.json', async () => {
    const form_fields = [
      { type: 'random', min: 20, env_variable: 'FEEDS_DB' },
      { type: 'password', default: 'known', env_variable: 'FEEDS_ADMIN' },
      { type: 'number', default: 5, env_variable: 'FEEDS_COUNT' },
      { type: 'text', default: 'en', env_variable: 'FEEDS_LANGUAGE' },
    ]
    const { source, ports } = await read({
      'docker-compose.yml': `services:
  feeds:
    image: feeds
    dns: ["\${DNS_IP}"]
    command: [$APP_DOMAIN, $FEEDS_ADMIN, $FEEDS_COUNT, $FEEDS_LANGUAGE]
    volumes: ["\${APP_DATA_DIR}/data/db:/db", "\${APP_DATA_DIR}/data/a.conf:/a.conf"]
    x-runtipi: {is_main: true, internal_port: 7000}`,
      'config.json': JSON.stringify({ id: 'feeds', port: 8_117, form_fields }),
      'data/a.conf.template': 'db={{FEEDS_DB}} {{OTHER}} $1',
      '.env': 'FEEDS_LANGUAGE=de',
    })
    const { feeds } = source.model.services
    expect(ports).toEqual(['feeds 8117:7000'])
    expect(feeds?.['command']).toEqual([`${HOST}:8117`, '${FEEDS_ADMIN}', '5', 'de'])
    expect(feeds).not.toHaveProperty('dns')
    expect(source.passwords).toMatchObject([
      { name: 'FEEDS_DB', length: 20 },
      { name: 'FEEDS_ADMIN' },
    ])
    expect(source.files).toMatchObject([{ path: 'data' }, { path: 'data/db', mode: 0o777 }])
    expect(feeds?.configs).toMatchObject([{ target: '/a.conf' }])
    expect(Object.values(source.model.configs ?? {})).toEqual([
      { content: 'db=${FEEDS_DB} {{OTHER}} $$1' },
    ])
  })

  it('gets its network and a port without that file', async () => {
    const { ports } = await read({
      'compose.yaml': `services:
  feeds: {image: feeds, ports: ["\${APP_PORT}:7000"], networks: [tipi_main_network]}`,
    })
    expect(ports).toEqual(['feeds 7000:7000'])
  })
})

it('a CasaOS app gets its variables, and its port on the network of the host', async () => {
  const { source } = await read({
    'compose.yaml': `name: board
services:
  web:
    image: web
    network_mode: host
    environment: {PUID: $PUID, PGID: $PGID}
    volumes: [{type: bind, source: /DATA/AppData/$AppID/no-such-config, target: /config}]
x-casaos: {main: web, port_map: "8123"}`,
  })
  expect(source.ports).toEqual([{ service: 'web', port: 8_123, protocol: 'tcp', isInferred: true }])
  expect(source.hostDirectories).toMatchObject([
    { path: '/DATA/AppData/board/no-such-config', uid: 1_000 },
  ])
})

describe('a Coolify template', () => {
  it('is known by its comments, and gets its files, directories and initial values', async () => {
    const { source, ports, textOf } = await read({
      'compose.yaml': `# slogan: Keeps a world.
# port: 7100
services:
  world:
    image: world
    command: \${PLAYERS:?16}
    volumes:
      - world:/world
      - {type: bind, source: ./inbox, target: /inbox, is_directory: true}
      - {type: bind, source: ./mine.conf, target: /mine.conf, content: theirs}
      - type: bind
        source: ./etc/start.sh
        target: /start.sh
        mode: "0755"
        content: |
          #!/bin/sh
          echo \${1 $HOME
        read_only: true`,
      'mine.conf': 'mine',
    })
    expect(ports).toEqual(['world 7100:7100'])
    expect(source.model.services['world']?.['command']).toEqual(['16'])
    expect(source.files).toMatchObject([{ path: 'etc' }, { mode: 0o755 }, { path: 'mine.conf' }])
    expect(await textOf('etc/start.sh')).toBe('#!/bin/sh\necho ${1 $HOME\n')
    expect(await textOf('mine.conf')).toBe('mine')
  })

  it('is refused if a mount without content has a mode, which would have no effect', async () => {
    const mount = '{type: volume, source: a, target: /a, mode: ro}'
    const text = `# slogan: Keeps.\nservices:\n  a: {image: a, volumes: [${mount}]}`
    await expect(read({ 'compose.yaml': text })).rejects.toThrow('mode')
  })

  it('gets a host name without a port where it needs one', async () => {
    const { source, ports } = await read({
      'compose.yaml': `services:
  a: {image: a, environment: [SERVICE_URL_A_9100, HOST=$SERVICE_FQDN_A, URL=$SERVICE_URL_A]}
  b: {image: b, environment: [SERVICE_URL_B_9100, "PEER=\${SERVICE_FQDN_B}:4500"]}`,
    })
    expect(ports).toEqual(['a 80:9100', 'a 9100:9100', 'b 9101:9100'])
    expect(source.model.services).toMatchObject({
      a: { environment: { HOST, URL: `http://${HOST}` } },
      b: { environment: { PEER: `${HOST}:4500` } },
    })
  })
})

describe('a Dokploy template', () => {
  const files = {
    'docker-compose.yml': `services:
  web:
    image: web
    env_file: .env
    environment: [MODE=own]
    ports: [3000]
    networks: [dokploy-network]
    volumes: ["../files/conf:/conf:ro", "../files/plain.txt:/plain.txt"]
  api: {image: api}
  cache: {image: cache}`,
    'template.toml': `[variables]
main = "\${domain}"
secret = "\${password:24}"
dsn = "db://app:\${secret}@db"

[config]
env = ["URL=http://\${main}", "API=api-\${main}", "DSN=\${dsn}", "DB_PASSWORD=\${secret}",
  "MODE=theirs", 'TITLE="a b"', "ID=\${uuid}"]
domains = [
  { serviceName = "web", port = 3_000, host = "\${main}" },
  { serviceName = "api", port = 3000, host = "api-\${main}" },
  { serviceName = "cache", port = 6379, host = "\${domain}" },
]

[[config.mounts]]
filePath = "/conf/app.ini"
content = "key = \${hash:12} \${unknown}"

[[config.mounts]]
filePath = "plain.txt"
content = "hello"`,
  }

  it('gets its variables, domains and files, and no open database', async () => {
    const { source, ports, warnings, textOf } = await read(files)
    const { web } = source.model.services
    expect(ports).toEqual(['api 3000:3000', 'web 80:3000', 'web 32768:3000'])
    expect(warnings).toContainEqual(
      expect.stringContaining("6379, which is not published: it is a database's"),
    )
    expect(web?.environment).toEqual({
      ...{ URL: `http://${HOST}`, API: `${HOST}:3000`, MODE: 'own', TITLE: 'a b', ID: '${ID}' },
      ...{ DSN: 'db://app:${DB_PASSWORD}@db', DB_PASSWORD: '${DB_PASSWORD}' },
    })
    expect(source.passwords.map(({ form, length }) => `${form} ${length}`)).toEqual([
      'alphanumeric 24',
      'uuid 36',
      'hex 12',
    ])
    expect(await textOf('.dokploy-files/plain.txt')).toBe('hello')
    expect(web?.configs).toMatchObject([{ target: '/conf/app.ini' }])
    expect(Object.values(source.model.configs ?? {})).toEqual([
      { content: 'key = ${DOKPLOY__CONF_APP_INI} $${unknown}' },
    ])
  })

  it("takes a value from .env for all uses of the template's variable", async () => {
    const { source } = await read({ ...files, '.env': 'DB_PASSWORD=mine' })
    expect(source.model.services['web']?.environment).toMatchObject({ DSN: 'db://app:mine@db' })
  })

  it('has an example password generated, unless another value repeats it', async () => {
    const { source } = await read({
      'compose.yaml': 'services: {web: {image: web, command: [$DB_PASSWORD, $ADMIN_PASSWORD]}}',
      'template.toml': '[config.env]\nDB_PASSWORD = "abc"\nDSN = "u:abc"\nADMIN_PASSWORD = "xyz"',
    })
    expect(source.model.services['web']?.['command']).toEqual(['abc', '${ADMIN_PASSWORD}'])
  })

  const doubling = Array.from({ length: 30 }, (_, at) => `v${at} = "\${v${at + 1}}\${v${at + 1}}"`)
  it.each([
    ['a = 1\nb = "open', /template.toml:3: this is not valid TOML/],
    ['[config.env]\nTOKEN = "${jwt:key:claims}"', /signed tokens .* for TOKEN$/],
    [`${doubling.join('\n')}\n[config.env]\nA = "\${v0}"`, /variables are too large/],
  ])('is refused if it cannot be filled in: %#', async (rest, message) => {
    await expect(read({ ...files, 'template.toml': `[variables]\n${rest}` })).rejects.toThrow(
      message,
    )
  })
})

it('a file for a reverse proxy gets its network, and keeps a closed service closed', async () => {
  const { ports, warnings } = await read({
    'compose.yaml': `x-routed: &routed
  networks: [proxy]
  labels: {traefik.http.services.a.loadbalancer.server.port: 4100}
services:
  notes: {<<: *routed, image: notes}
  admin: {<<: *routed, image: admin, ports: []}
networks: {proxy: {external: true}}`,
  })
  expect(ports).toEqual(['notes 4100:4100'])
  expect(warnings).toEqual([
    'compose.yaml:5: a label for Traefik publishes 4100:4100, without HTTPS',
    expect.stringContaining(':7: the network proxy is created in the guest'),
  ])
})

it('an override closes a service whose other ports stay', async () => {
  const { ports } = await read({
    'compose.yaml': `services:
  a:
    image: a
    ports: ["2222:22"]
    labels: {traefik.http.services.a.loadbalancer.server.port: 4100}`,
    'compose.override.yaml': 'services: {a: {ports: []}}',
  })
  expect(ports).toEqual(['a 2222:22'])
})

it('in a Coolify template, a default also serves the other uses of its variable', async () => {
  const { source } = await read({
    'compose.yaml': `# slogan: Notes
services:
  a: {image: a, environment: ["URL=db/$NAME", "OWN=\${NAME:-notes}"]}`,
  })
  expect(source.model.services['a']?.environment).toEqual({ URL: 'db/notes', OWN: 'notes' })
})
