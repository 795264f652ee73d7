/**
 * Compose's 15 most used keys, in the forms in which people write them. They are packed into four
 * containers, for each start costs an emulated guest seconds.
 */
import { chmod, mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'

const COMPOSE = `name: keys
x-common: &common
  image: mycelium-busybox:1
  stop_signal: SIGKILL
x-zone: &zone
  TZ: Europe/Lisbon
services:
  once:
    <<: *common
    restart: "no"
    network_mode: host
    entrypoint: []
    command: sh /site/look.sh once "two words" 'it''s'
    volumes: ["seen:/tmp", "./site:/site:ro"]
  db:
    <<: *common
    image: docker.io/library/mycelium-busybox:\${TAG:-1}
    container_name: keys-database
    restart: on-failure:3
    entrypoint: /site/look.sh db
    user: nobody
    expose: [5432, "5433/tcp"]
    ports:
      - "18432:5432"
      - 18433-18434:5433-5434
    environment:
      - LISTED=a=b c
      - FROM_DOT_ENV
      - NOWHERE_SET
      - QUOTES="kept"
    healthcheck:
      test: ["CMD-SHELL", "test -e /tmp/db.seen && echo $$LISTED > /tmp/checked"]
      interval: 1m30s
      start_period: 10m
      start_interval: 1s
      retries: 3
    depends_on:
      once: { condition: service_completed_successfully }
    networks:
      back:
        aliases: [postgres]
        ipv4_address: 172.29.7.9
    mem_limit: 48m
    volumes: ["seen:/tmp", "./site:/site:ro"]
  web:
    <<: *common
    restart: unless-stopped
    entrypoint: ["sh", "/site/look.sh"]
    command: ["web", "$$HOME", "\${GREETING}", ""]
    ports:
      - \${WEB_PORT}:80
      - { target: 80, published: "18081", protocol: tcp }
    env_file: web.env
    environment:
      <<: *zone
      NUMBER: 8080
      TRUTH: "true"
      EMPTY: ""
      BOTH: from the file
      LINES: |
        één
        two
      PLAIN: $GREETING
      DEFAULTS: \${NOWHERE_SET:-a} \${BLANK:-b} [\${BLANK-c}] \${NOWHERE_SET:-\${WEB_PORT}}
      DEMANDED: \${GREETING:?say it} \${GREETING:+set}
      DOLLARS: $$1 $\${GREETING} \${HASHED}
    healthcheck:
      test: ["CMD", "touch", "/tmp/touched"]
      interval: 1h
      start_period: 10m
      start_interval: 1s
    depends_on:
      db: { condition: service_healthy }
    networks: [default, back]
    deploy:
      resources:
        limits: { cpus: "0.9", memory: 64M, pids: 99 }
        reservations: { memory: 16M }
    volumes:
      - { type: volume, source: seen, target: /tmp }
      - ./site:/site:ro
      - ./web.conf:/etc/web.conf
      - \${DATA:-./data}/made:/made
      - { type: bind, source: ./with space, target: /long, read_only: true }
      - { type: tmpfs, target: /cache }
      - /anonymous
  side:
    <<: *common
    restart: always
    network_mode: service:web
    user: "\${PUID}:\${PGID}"
    depends_on: [web]
    healthcheck: { disable: true }
    command: >
      sh -c "echo run >> /tmp/runs;
      test $$(wc -l < /tmp/runs) = 1 || exec /site/look.sh side"
    volumes: ["seen:/tmp", "./site:/site:ro"]
volumes:
  seen:
networks:
  back:
    ipam:
      config: [{ subnet: 172.29.7.0/24, gateway: 172.29.7.1 }]
`

const get = (host: string): string => `wget -qO- http://${host}/index.html`
const ARGUMENTS = 'printf "<%s>" "$@"'
/** Returns a command that reads a cgroup v2 limit, falling back to v1. */
const limit = (two: string, one: string): string =>
  `cd /sys/fs/cgroup; cat ${two} 2> /dev/null || cat ${one}`
const MEMORY = limit('memory.max', 'memory/memory.limit_in_bytes')

/** The cases of each service: a name, the command that it runs, and the output under Docker. */
const CASES: Readonly<Record<string, readonly (readonly [string, string, string])[]>> = {
  once: [
    ['image: with a tag, by an anchor', 'readlink /usr/bin/sh', 'busybox'],
    ['command: a text with quotes', ARGUMENTS, '<once><two words><its>'],
    ['entrypoint: emptied', 'echo $$', '1'],
    ['network_mode: host', 'ls -d /sys/class/net/docker0', '/sys/class/net/docker0'],
    ['volumes: named, filled from the image', 'stat -c %a /tmp', '1777'],
  ],
  db: [
    ['image: a full name with a variable', 'readlink /usr/bin/sh', 'busybox'],
    ['entrypoint: a text, a script beside the file', ARGUMENTS, '<db>'],
    ['user: a name', 'id -u', '65534'],
    ['environment: a list', 'echo $LISTED $QUOTES', 'a=b c "kept"'],
    ['environment: names alone', 'echo $FROM_DOT_ENV ${NOWHERE_SET-unset}', 'passed unset'],
    ['depends_on: completed', 'ls /tmp/once.seen', '/tmp/once.seen'],
    ['networks: a fixed address', 'hostname -i', '172.29.7.9'],
    ['deploy.resources: as mem_limit', MEMORY, '50331648'],
  ],
  web: [
    ['depends_on: healthy', 'ls /tmp/checked', '/tmp/checked'],
    ['healthcheck: CMD-SHELL', 'await checked; cat /tmp/checked', 'a=b c'],
    ['healthcheck: CMD', 'await touched; ls /tmp/touched', '/tmp/touched'],
    ['command: a list, after an entrypoint', ARGUMENTS, '<web><$HOME><good day><>'],
    ['environment: a map', 'echo $TZ $NUMBER $TRUTH "[${EMPTY-no}]"', 'Europe/Lisbon 8080 true []'],
    ['environment: lines', 'printf %s "$LINES" | tr "\\n" /', 'één/two/'],
    ['environment: env_file', 'echo $FILED, $BOTH', 'a $b, from the file'],
    ['environment: .env is not handed on', 'echo ${GREETING-unset}', 'unset'],
    ['variables: from .env', 'echo $PLAIN', 'good day'],
    ['variables: defaults', 'echo "$DEFAULTS"', 'a b [] 18080'],
    ['variables: demanded', 'echo $DEMANDED', 'good day set'],
    ['variables: dollars', 'echo $DOLLARS', '$1 ${GREETING} $2y$05$x'],
    ['volumes: read-only', 'touch /site/x', 'touch: /site/x: Read-only file system'],
    ['volumes: one file', 'cat /etc/web.conf; stat -c %a /etc/web.conf', 'setting 644'],
    ['volumes: a missing folder', 'stat -c "%F %a %u" /made', 'directory 755 0'],
    ['volumes: the long form', 'cat /long/.hidden', 'hidden'],
    ['volumes: tmpfs', 'stat -fc %T /cache', 'tmpfs'],
    ['volumes: anonymous', 'grep -c " /anonymous " /proc/mounts', '1'],
    ['expose: to other services', `${get('db:5432')}; ${get('db:5433')}`, 'page page'],
    ['expose: not published', `${get('172.29.7.1:5432')} 2> /dev/null || echo closed`, 'closed'],
    ['networks: a list', 'ls /sys/class/net | grep -c eth', '2'],
    ['networks: other names', `${get('postgres:5432')}; ${get('keys-database:5432')}`, 'page page'],
    ['ports: a text', get('172.29.7.1:18432'), 'page'],
    ['ports: a range', get('172.29.7.1:18434'), 'page'],
    ['ports: with a variable', get('172.29.7.1:18080'), 'page'],
    ['ports: the long form', get('172.29.7.1:18081'), 'page'],
    ['deploy.resources: memory', MEMORY, '67108864'],
    ['deploy.resources: pids', limit('pids.max', 'pids/pids.max'), '99'],
    ['deploy.resources: cpus', limit('cpu.max', 'cpu/cpu.cfs_q* cpu/cpu.cfs_p*'), '90000 100000'],
  ],
  side: [
    ['command: folded, for a shell', ARGUMENTS, '<side>'],
    ['user: numbers from variables', 'id -u; id -g', '1000 100'],
    ['restart: always', 'head -n 2 /tmp/runs', 'run run'],
    ['depends_on: a list', 'await web.seen; ls /tmp/web.seen', '/tmp/web.seen'],
    ['network_mode: of a service', get('127.0.0.1'), 'page'],
    ['restart: no', 'grep -c once /tmp/starts', '1'],
  ],
}

/** The results of the cases under plain `docker compose up`. A test verifies them. */
export const KEY_OBSERVATIONS: Readonly<Record<string, string>> = Object.fromEntries(
  Object.values(CASES).flatMap((cases) => cases.map(([name, , seen]) => [name, seen])),
)

const AWAIT = `await() {
  for _ in $(seq 600); do [ -e /tmp/$1 ] && return; sleep 0.3; done
}`

/** Returns the script with which each container writes its results to a shared volume. */
function probeScript(): string {
  const branches = Object.entries(CASES).map(([service, cases]) => {
    const probes = cases.map(([name, probe]) => `echo '${name}' = $( (${probe}) 2>&1)`)
    return `${service})\n${probes.join('\n')};;`
  })
  return `#!/bin/sh
${AWAIT}
[ $1 != once ] || echo once >> /tmp/starts
[ $1 != web ] || httpd -h /site
[ $1 != db ] || for port in 5432 5433 5434; do httpd -h /site -p $port; done
case $1 in
${branches.join('\n')}
esac > /tmp/$1.part
mv /tmp/$1.part /tmp/$1.seen
[ $1 = once ] || exec sleep 1000d
`
}

/** Writes the project `keys`, which needs the image of `prepareContainerArchive('busybox')`. */
export async function writeKeyCases(folder: string): Promise<void> {
  const files = {
    'compose.yaml': COMPOSE,
    '.env': `# a comment
GREETING="good day"
export WEB_PORT=18080 # another
FROM_DOT_ENV=passed
BLANK=
HASHED='$2y$05$x'
PUID=1000
PGID=100
`,
    'web.env': "FILED='a $b'\r\nBOTH=from web.env\r\n",
    'web.conf': 'setting\n',
    'with space/.hidden': 'hidden\n',
    'site/index.html': 'page\n',
    'site/look.sh': probeScript(),
  }
  for (const [name, text] of Object.entries(files)) {
    const path = join(folder, name)
    await mkdir(dirname(path), { recursive: true })
    await writeFile(path, text)
    await chmod(path, name.endsWith('.sh') ? 0o755 : 0o644)
  }
  await chmod(join(folder, 'site'), 0o755)
}

/** Waits for the results of all containers, to be compared with {@link KEY_OBSERVATIONS}. */
export async function observeKeyCases(
  exec: (service: string, command: readonly string[]) => Promise<{ readonly stdout: string }>,
): Promise<Record<string, string>> {
  const { stdout } = await exec('web', ['sh', '-c', `${AWAIT}\nawait side.seen; cat /tmp/*.seen`])
  return Object.fromEntries(
    [...stdout.matchAll(/^(.+?) = ?(.*)$/gm)].map(([, name = '', seen = '']) => [name, seen]),
  )
}
