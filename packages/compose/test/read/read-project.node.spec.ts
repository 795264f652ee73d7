import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { prepareComposeProgram } from '@mycelium/images'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { findingLine } from '../../src/core/model/outline.ts'
import { ProjectRefusedError } from '../../src/errors.ts'
import type { ReadProjectInit } from '../../src/read/read-init.ts'
import { type ReadProject, readProject } from '../../src/read/read-project.ts'

/** File contents by path. `-> TARGET` is a symlink. */
type Files = Readonly<Record<string, string | Buffer>>

const root = mkdtempSync(join(tmpdir(), 'read-project-'))
beforeAll(async () => void (await prepareComposeProgram()), 600_000)
afterAll(() => rmSync(root, { recursive: true }))

function folderWith(files: Files): string {
  const folder = join(mkdtempSync(join(root, 'case-')), 'shop')
  for (const [name, content] of Object.entries(files)) {
    const path = join(folder, name)
    mkdirSync(dirname(path), { recursive: true })
    if (typeof content === 'string' && content.startsWith('-> '))
      symlinkSync(content.slice(3), path)
    else writeFileSync(path, content)
  }
  return folder
}

const read = (files: Files, init: Partial<ReadProjectInit> = {}): Promise<ReadProject> =>
  readProject({ path: folderWith(files), ...init })

/** Builds a Compose file with one service, `web`. The given keys begin on line 4. */
const web = (...keys: readonly string[]): string =>
  `services:\n  web:\n    image: web\n${keys.map((key) => `    ${key}\n`).join('')}`

async function refusalOf(files: Files): Promise<ProjectRefusedError> {
  const error: unknown = await read(files).catch((thrown: unknown) => thrown)
  expect(error).toBeInstanceOf(ProjectRefusedError)
  return error as ProjectRefusedError
}

describe('Compose files', () => {
  it('are merged, included and extended, each with its own directory and variables', async () => {
    const { source, findings } = await read(
      {
        'docker-compose.yml': `include: [db/db.yaml]\n${web(
          'extends: {file: base/base.yaml, service: base}',
          'env_file: ["${STAGE}.env", {path: none.env, required: false}]',
          'secrets: [key, token]',
        )}  debug: {image: debug, profiles: [debug]}
  jobs: {image: jobs, profiles: [jobs]}
secrets: {key: {file: key.txt}, token: {environment: TOKEN}}`,
        'docker-compose.override.yml': web('environment: [FROM_SHELL]'),
        '.env': "STAGE=live\nTOKEN='a$b'\nCOMPOSE_PROFILES=jobs",
        'live.env': 'A=1',
        'key.txt': 'key',
        'base/base.yaml': 'services: {base: {env_file: b.env, volumes: [./site:/site]}}',
        'base/b.env': 'B=2',
        'base/site/index.html': 'hello',
        'db/db.yaml': 'services: {db: {image: db, command: ["${DB_PASSWORD}"], volumes: [./d:/d]}}',
        'db/.env': 'DB_PASSWORD=given',
      },
      { environment: { FROM_SHELL: '3', OTHER: '4' } },
    )
    expect(source).toMatchObject({ name: 'shop', passwords: [], environment: { TOKEN: 'a$b' } })
    expect(source.model.services).toMatchObject({
      web: {
        environment: { A: '1', B: '2', FROM_SHELL: '3' },
        volumes: [{ source: '/srv/project/base/site' }],
      },
      db: { command: ['given'], volumes: [{ source: '/srv/project/db/d' }] },
    })
    expect(source.model.services['jobs']).toEqual({ image: 'jobs', networks: { default: null } })
    expect(source.files.map(({ path }) => path)).toEqual([
      'base',
      'base/site',
      'base/site/index.html',
      'key.txt',
    ])
    expect(findings.map(findingLine)).toEqual([
      'db/db.yaml:1: db/d is not here: it starts as an empty directory in the guest',
      'docker-compose.override.yml:4: FROM_SHELL is taken from your shell',
      'docker-compose.yml:8: debug does not run without --profile debug',
    ])
  })

  it('are selected by COMPOSE_FILE, and the project name is made a valid VM name', async () => {
    const { source } = await read({
      '.env': 'COMPOSE_FILE=a.yml:b.yml',
      'a.yml': `name: 2_shops\n${web('ports: ["80:80"]')}---\n`,
      'b.yml': `${web('ports: !override ["81:80"]', 'volumes: [data:/d]')}volumes: {data: }`,
    })
    expect(source).toMatchObject({
      name: 'app-2-shops',
      ports: [{ port: 81 }],
      model: { volumes: { data: { name: 'app-2-shops_data' } } },
    })
  })

  it('may be named by the variables of an include, be nested, and be empty', async () => {
    const { source } = await read({
      'compose.yaml': 'include: [{path: [a/a.yml], project_directory: b, env_file: a/vars}]',
      'compose.override.yaml': '# nothing yet\n',
      'a/a.yml': 'include: [c/c.yml]',
      'a/vars': 'WHICH=live',
      'b/c/c.yml': web('env_file: ${WHICH:-test}.env', 'volumes: [./d:/d]'),
      'b/c/live.env': 'A=live',
      'b/c/test.env': 'A=test',
    })
    expect(source.model.services['web']).toMatchObject({
      environment: { A: 'live' },
      volumes: [{ source: '/srv/project/b/c/d' }],
    })
  })

  it('produce a model that keeps its meaning when it is read again', async () => {
    const { source } = await read({
      'compose.yaml': `${web(
        'command: echo $$HOME',
        'entrypoint: ""',
        'ulimits: {core: 0, memlock: -1}',
        'mem_limit: 1g',
        'develop: {watch: [{path: ., action: restart}]}',
        'depends_on: {off: {condition: service_started, required: false}}',
      )}  off: {image: off, profiles: [off]}`,
    })
    const again = await read({ 'compose.yaml': JSON.stringify(source.model) })
    expect(again.source.model.services['web']).toMatchObject({
      command: ['echo', '$$HOME'],
      entrypoint: [],
      mem_limit: `${2 ** 30}`,
    })
  })
})

describe('invalid or unsupported configuration', () => {
  it('is reported all at once, with line numbers', async () => {
    const file = `x-common: &common
  gpus: all # refusal
services:
  other:
    <<: *common
    image: Other # refusal
    network_mode: container:vpn # refusal
    logging: {driver: journald} # refusal
    post_start: [{command: ls}] # refusal
    deploy:
      replicas: 2 # warning
      update_config:
        failure_action: rollback
        monitor: 5s
        order: start-first # warning
      rollback_config: {parallelism: 1} # warning
      placement: {constraints: [node.role==worker]} # refusal
  web:
    build: https://example.invalid/web.git # refusal
    platform: linux/s390x # refusal
    privileged: true # warning
    networks: [host, other, lan]
    devices:
      - /dev/ttyUSB0:/dev/zigbee # warning
      - /dev/hidraw0 # refusal
      - /dev/dri:/dev/dri # warning
      - /dev:/dev # warning
      - /dev/net/tun
    ports:
      - 2376:1 # refusal
      - 9:9/sctp # refusal
      - 99:99
    volumes:
      - /dev/bus/usb:/data # refusal
      - /dev/:/dev # warning
      - ../beside:/data/more # warning
      - ./link/new:/linked # refusal
      - /etc/localtime:/etc/localtime:ro # warning
      - /var/run/docker.sock:/var/run/docker.sock # warning
      - {type: bind, source: ./none, target: /none} # refusal
      - theirs:/theirs
      - bound:/bound
      - share:/share
    env_file: ../outside.env # refusal
    secrets: [key]
networks:
  host:
    external: true # refusal
  other: {external: true}
  lan: {driver: macvlan} # refusal
volumes:
  theirs: {external: true} # warning
  bound: {driver_opts: {type: none, o: bind, device: /}} # refusal
  share: {driver_opts: {type: nfs, device: ":/share"}} # refusal
secrets:
  key: {file: ./link/outside.env} # refusal`
    const { findings } = await refusalOf({
      'compose.yaml': file,
      link: '-> ..',
      '../outside.env': 'A=1',
    })
    expect(findings.map(({ line, severity }) => `${line} ${severity}`)).toEqual(
      file
        .split('\n')
        .flatMap((line, at) => (line.includes('#') ? `${at + 1} ${line.slice(-7)}` : [])),
    )
  })

  const OUTSIDE = { '../out.yaml': web(), '../out.env': 'A=1' }
  it.each<[string, RegExp, Files?]>([
    [web('port: [80]'), /^compose.yaml:4: .* port is not allowed. To do/],
    [web('ports:', '- 80:abc', '- 81:81'), /^compose.yaml:5: Invalid containerPort/],
    [web('volumes: [data:/d]'), /^compose.yaml:4: .*undefined volume data. To do/],
    [web('user: ${WHO:?}'), /^compose.yaml:4: .*WHO is missing.*To do: set it in .env/],
    [web('env_file: no.env'), /^compose.yaml:4: env file no.env not found/],
    [`${web()}\tuser: a`, /^compose.yaml:4: this is not valid YAML: Tabs/],
    ['services: &a {web: *a}', /^compose.yaml:1: with its aliases it is too large/],
    [web('profiles: [a]'), /^compose.yaml:1: there is no service/],
    [
      web('extends: {file: b.yml, service: b}'),
      /^b.yml:3: gpus/,
      { 'b.yml': 'services:\n b:\n  gpus: all' },
    ],
    ['include: [../out.yaml]', /^compose.yaml:1: ..\/out.yaml is outside/, OUTSIDE],
    ['include: [oci://example.invalid/a]', /^compose.yaml:1: this URL is outside/],
    [
      web('extends: {file: in, service: web}'),
      /^compose.yaml:4: in is outside/,
      { ...OUTSIDE, in: '-> ../out.yaml' },
    ],
    [web('env_file: ${UP:-..}/out.env'), /^compose.yaml:4: .* is outside/, OUTSIDE],
    [web(), /\.env is outside.*--env-file/, { ...OUTSIDE, '.env': '-> ../out.env' }],
    [web('# \u2028    env_file: ../out.env'), /^compose.yaml:4: .*invisible/, OUTSIDE],
    [web('!!merge "<<": {user: a}'), /^compose.yaml:4: write <</],
    [web('<<: {env_file: ../out.env}', 'env_file: !reset []'), /:4: .* is outside/, OUTSIDE],
    [
      'include: [a.yml, b.yml]',
      /a.yml is named as a Compose file and as an env file/,
      { 'a.yml': web('env_file: a.env'), 'b.yml': web('env_file: a.yml') },
    ],
    [web(), /^compose.override.yml:1: /, { 'compose.override.yml': '- a' }],
    [web('env_file: {../out.env: }'), /^compose.yaml:4: env_file is a path, or/, OUTSIDE],
    [web(), /^.env:1: this is not UTF-8/, { '.env': Buffer.from('A=grün', 'latin1') }],
    [web(), /^.env:1: a quote is still open/, { '.env': 'A="hunter2' }],
    [web('environment: {A: "hunter2${"}'), /^compose.yaml:4: invalid interpolation/],
    [web('environment: {A: *hunter2}'), /^compose.yaml:4: this \* names no anchor/],
    [web('ports: ["${KEY}"]'), /\*\*\*/, { '.env': 'KEY=hunter2\nB=a$hunter2' }],
  ])('%j is rejected with %s, without leaking secrets', async (file, message, more) => {
    const error = await refusalOf({ 'compose.yaml': file, ...more })
    expect(error.message).toMatch(message)
    expect(JSON.stringify(error.findings)).not.toContain('hunter2')
  })
})

it('assigns exactly one number to each port', async () => {
  const { source } = await read({
    'compose.yaml': `${web('ports: [80, 81, "80-85:90", "127.0.0.1:53:53/udp", "[::1]:53:53/udp"]')}
  bare: {image: bare, network_mode: host, ports: ["8080:80"]}`,
  })
  expect(source.ports.map((port) => Object.values(port).join(' '))).toEqual([
    'bare 80 tcp',
    'web 53 udp 127.0.0.1',
    'web 32768 tcp',
    'web 81 tcp',
    'web 82 tcp',
  ])
  expect(JSON.stringify(source.model)).not.toMatch(/host_ip|8080/)
})

describe('templates', () => {
  it('get generated passwords, except those that are set or issued externally', async () => {
    const names = ['DB_PASSWORD', 'JWT_SECRET:?', 'SMTP_PASSWORD', 'A_PASS:-a', 'B_PASS', 'C_PASS']
    const { source, findings } = await read({
      'compose.yaml': web(
        `command: ${JSON.stringify(names.map((name) => `\${${name}}`))}`,
        'environment: [URL]',
      ),
      '.env': 'B_PASS=b\nC_PASS=\nJWT_SECRET=\nURL=db://me:${DB_PASSWORD}@${MYCELIUM_HOST}',
    })
    expect(source.passwords.map(({ name }) => name)).toEqual(['DB_PASSWORD', 'JWT_SECRET'])
    expect(source.model.services['web']).toMatchObject({
      command: ['${DB_PASSWORD}', '${JWT_SECRET}', '', 'a', 'b', ''],
      environment: { URL: 'db://me:${DB_PASSWORD}@${MYCELIUM_HOST}' },
    })
    expect(findings.map(findingLine)).toEqual([
      expect.stringMatching(/:4: SMTP_PASSWORD is not set/),
    ])
  })

  it('get no password for a variable defined elsewhere, but get one for a secret', async () => {
    const { source } = await read({
      'compose.yaml': `${web(
        'env_file: a.env',
        'environment: {B_PASS: b}',
        'command: ping $B_PASS',
        'secrets: [c]',
      )}secrets: {c: {environment: C_PASS}}`,
      'a.env': 'A_PASS=a\nURL=me:${A_PASS}',
    })
    expect(source.passwords.map(({ name }) => name)).toEqual(['C_PASS'])
    expect(source.model.services['web']?.environment).toMatchObject({ URL: 'me:a' })
  })

  it('report which passwords of enabled services are set and which are not', async () => {
    const { source } = await read(
      {
        'compose.yaml': `include: [db/db.yaml]\n${web(
          'command: ["${A_PASS}", "${B_PASS:-b}", "${SMTP_PASSWORD}", "${C_PASS}", "${MODE}"]',
          'environment: [API_TOKEN, D_PASS, "E=${E_PASS}", "F=${F_PASS}", "G=${G_PASS}"]',
          'secrets: [root]',
        )}  off: {image: off, profiles: [off], command: "\${OFF_PASS:-x}"}
secrets: {root: {environment: ROOT}}`,
        '.env': "A_PASS='a$b'\nMODE=1\nUNUSED_PASS=1\nE_PASS=\nF_PASS=${C_PASS}\nROOT=r\nG_PASS=x",
        'db/db.yaml': 'services: {db: {image: db, command: ["${DB_PASS}"]}}',
        'db/.env': 'DB_PASS=db\nA_PASS=other',
      },
      { environment: { API_TOKEN: 't', G_PASS: 'shell' } },
    )
    expect(source.givenPasswords).toEqual({
      ...{ A_PASS: 'a$b', E_PASS: '', G_PASS: 'shell' },
      ...{ API_TOKEN: 't', DB_PASS: 'db', ROOT: 'r' },
    })
    expect(source.unsetPasswords).toEqual(['B_PASS', 'SMTP_PASSWORD', 'D_PASS'])
  })

  it("in Coolify's format get addresses, ports and volumes", async () => {
    const { source } = await read({
      'compose.yaml': `# port: 3000\n${web(
        'exclude_from_hc: true',
        'volumes: [files:/files]',
        'environment: [SERVICE_URL_WEB, SERVICE_FQDN_WEB, A=$SERVICE_URL_API, B=$SERVICE_USER_DB]',
      )}  api: {image: api, environment: [SERVICE_URL_API_3000=/v1, K=$SERVICE_REALBASE64_64_K]}`,
    })
    expect(source).toMatchObject({
      ports: [
        { service: 'api', port: 8080 },
        { service: 'web', port: 3000 },
      ],
      passwords: [{ form: 'letters' }, { form: 'base64', length: 64 }],
    })
    expect(source.model.services['web']?.environment).toMatchObject({
      SERVICE_FQDN_WEB: '${MYCELIUM_HOST}:3000',
      A: 'http://${MYCELIUM_HOST}:8080/v1',
    })
  })
})

describe('uploaded content', () => {
  it('includes the build context without ignored files, and preserves symlinks', async () => {
    const empty = ['a.log', 'src/b.log', 'src/c.tmp', 'cache/x', 'cache/keep/y', '../secret']
    const { source, findings } = await read(
      {
        'compose.yaml': web('build: .'),
        Dockerfile: 'FROM --platform=linux example.invalid/base AS first',
        '.dockerignore': '# none\r\n*.log\r\n**/*.tm[op]\n/cache/\n!cache/keep\nDockerfile\n*.y?ml',
        'src/out': '-> ../..',
        ...Object.fromEntries(empty.map((name) => [name, ''])),
      },
      { findLogin: () => Promise.resolve({ identityToken: 't' }) },
    )
    expect(source.files.map(({ path }) => path).join(' ')).toBe(
      '. .dockerignore Dockerfile cache cache/keep cache/keep/y src src/b.log src/out',
    )
    expect(source.model.services['web']?.build).toEqual({
      context: '/srv/project',
      dockerfile: 'Dockerfile',
    })
    expect(source.logins).toEqual([{ registry: 'example.invalid', identityToken: 't' }])
    expect(findings.map(findingLine)).toEqual([
      expect.stringMatching(/:4: the link src\/out points outside/),
    ])
  })

  it('is served only if it is unchanged since it was read', async () => {
    const path = folderWith({
      'compose.yaml': web('volumes: ["${PWD}/site:/site"]'),
      'site/a': 'one',
    })
    const { source, open } = await readProject({ path })
    const [file = expect.fail()] = source.files.filter((one) => one.kind === 'file')
    expect(await text(open(file))).toBe('one')
    await expect(text(open({ sha256: '00', size: 1 }))).rejects.toThrow(RangeError)
    writeFileSync(join(path, 'site/a'), 'two')
    await expect(text(open(file))).rejects.toThrow(/has changed/)
    writeFileSync(join(path, 'site/a'), 'one')
    renameSync(join(path, 'site'), join(path, '../moved'))
    symlinkSync('../moved', join(path, 'site'))
    await expect(text(open(file))).rejects.toThrow(/has changed/)
  })

  it('includes archives, whose images are never pulled', async () => {
    const path = folderWith({
      'compose.yaml': web(),
      'manifest.json': '[{"RepoTags": ["docker.io/library/web:latest"]}]',
    })
    execFileSync('tar', ['-czf', 'web.tgz', './manifest.json'], { cwd: path })
    execFileSync('tar', ['-cf', 'other.tar', 'compose.yaml'], { cwd: path })
    const reading = (name: string): Promise<ReadProject> =>
      readProject({ path, archives: [join(path, name)], findLogin: () => expect.fail() })
    expect((await reading('web.tgz')).source).toMatchObject({
      archives: [{ name: 'web.tgz' }],
      model: { services: { web: { pull_policy: 'never' } } },
    })
    await expect(reading('other.tar')).rejects.toThrow(/other.tar.*docker save/)
  })
})

it.each(['Docker-Compose.YML', 'compose.yaml.txt'])('suggests renaming %s', async (name) => {
  expect((await refusalOf({ [name]: web() })).message).toContain(`rename ${name}, or give it by -f`)
})

it('a host path on a share is neither uploaded nor created empty', async () => {
  const sharePaths = { '/mnt/absent': 'media', './library': 'media' }
  const compose = web('volumes: ["/mnt/absent/films:/films", "./library:/library"]')
  const { source } = await read({ 'compose.yaml': compose, 'library/a': 'a' }, { sharePaths })
  expect(source).toMatchObject({ hostDirectories: [], files: [], sharePaths })
  expect(source.model.services['web']?.volumes?.map((one) => one.source)).toEqual([
    '/srv/mycelium-shares/media./films',
    '/srv/mycelium-shares/media.',
  ])
})
