/** Tests `deploy` and `run` up to the point where they call a daemon. */
import { execFileSync } from 'node:child_process'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { mycelium, type Outcome, Place } from '../../packages/node/test/commands-kit.ts'

const SHOP = `services:
  db:
    image: example.invalid/postgres:17
    command: [--password, '\${GIVEN}']
    environment: {POSTGRES_PASSWORD: '\${DB_PASSWORD}', KEY: hunter2}
    ports: ['\${PORT}:5432']
    volumes: [./init:/init]
    mem_limit: 1g
`
const KUBERNETES = `apiVersion: v1
kind: Service
---
apiVersion: apps/v1
kind: Deployment
spec:
  replicas: 2
  template:
    spec:
      containers:
        - {name: app, image: app, resources: {limits: {memory: 2Gi, cpu: 2500m}}}
`

const place = new Place()
const shop = place.path('shop')
const call = (...args: string[]): Promise<Outcome> =>
  mycelium('--data-dir', place.path('down'), ...args)

async function planOf(command: string, ...args: string[]): Promise<unknown> {
  const { stdout, stderr, exitCode } = await call(command, '--plan', '-o', 'json', ...args)
  expect(exitCode, stderr).toBe(0)
  expect(stdout + stderr).not.toContain('hunter2')
  const { plan, warnings } = JSON.parse(stdout) as { plan: object; warnings: string[] }
  return { ...plan, warnings }
}

beforeAll(async () => {
  const auths = {
    'example.invalid': { auth: btoa('a:hunter2') },
    'b.invalid': { auth: btoa('b:b') },
  }
  vi.stubEnv('REGISTRY_AUTH_FILE', place.put('auth.json', JSON.stringify({ auths })))
  vi.stubEnv('PORT', undefined)
  vi.stubEnv('DB_PASSWORD', undefined)
  const powerShell = (text: string): Buffer =>
    Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le')
  const pasted = `\`\`\`yaml\n${SHOP.replaceAll('  ', '\u00a0 ')}\`\`\`\n`
  place.put('shop/compose.yaml', powerShell(pasted))
  place.put('shop/.env', powerShell('GIVEN=hunter2\nPORT=5433\n'))
  place.put('shop/init/a.sql', 'hunter2')
  // The first plan downloads Compose.
  await planOf('deploy', shop)
}, 600_000)
afterAll(async () => {
  vi.unstubAllEnvs()
  await place[Symbol.asyncDispose]()
})

describe('deploy --plan', () => {
  it('describes a project saved by PowerShell, without showing its secrets', async () => {
    const { stdout } = await call('deploy', shop, '--plan')
    for (const line of [
      'db: example.invalid/postgres:17, on 5433/tcp',
      'init: 1 file',
      'DB_PASSWORD: generated once',
      'credentials example.invalid: kept',
      '1408 MiB of memory',
      'on failure  --survive memory',
      'up to 2714 MiB on the active host, 2432 MiB reserved',
      'advice      keep --survive memory: db holds data',
    ]) {
      expect(stdout).toContain(line)
    }
    expect(stdout).not.toContain('hunter2')
  })

  it('applies the files and options from the command line', async () => {
    const web = { image: 'web', profiles: ['all'], volumes: ['/cache'] }
    const more = place.put('more.json', JSON.stringify({ services: { web } }))
    const files = ['-f', `${shop}/compose.yaml`, '-f', more, '--env-file', place.put('e', 'PORT=1')]
    const login = ['--login', 'a@b.c@docker.io', '--password-file', place.put('word', 'hunter2')]
    const flags = '--profile all --name x --survive restart --memory 4G --cpus 3'.split(' ')
    expect(await planOf('deploy', ...files, ...login, ...flags)).toMatchObject({
      name: 'x',
      ports: [{ port: 1 }],
      registries: ['example.invalid', 'docker.io'],
      survive: 'restart',
      memoryMebibytes: 4096,
      cpus: 3,
      selection: { survive: 'memory' },
      warnings: expect.arrayContaining([expect.stringMatching(/volumes of web are lost/)]),
    })
  })

  it.each([
    ['nginx:1', 'restart'],
    ['redis', 'memory'],
    ['ann/unknown', 'memory'],
    ['gitlab/gitlab-ce', 'memory'],
  ])('for the image %s, selects --survive %s', async (image, survive) => {
    expect(await planOf('deploy', image)).toMatchObject({ kind: 'image', survive })
  })

  it('sizes the guest for a stated heap, and calls that a guess', async () => {
    const service = { image: 'a', environment: { JAVA_OPTS: '-Xmx2g' }, shm_size: '4g' }
    const file = place.put('heap/compose.yaml', JSON.stringify({ services: { index: service } }))
    const { stdout } = await call('deploy', file, '--plan')
    expect(stdout).toMatch(/2944 MiB of memory.*\n +the memory is a guess, since index .*--memory/)
    expect(stdout).toContain('warning: index may put 4096 MiB into shm_size and tmpfs')
    expect(await planOf('deploy', file, '--memory', '2g')).toMatchObject({
      isMemoryGuessed: false,
      warnings: expect.arrayContaining([expect.stringMatching(/heap or buffer of 2048 MiB/)]),
    })
  })

  it('tells advice from what is planned', async () => {
    const { stdout } = await call('run', '--plan', 'nginx')
    expect(stdout).toContain(
      'this plan uses --survive memory, but you could pass --survive restart',
    )
    expect(stdout).toContain('; --guest-memory sets it')
  })

  it('names the registry that may use plain HTTP', async () => {
    expect(await planOf('run', 'a.invalid/app')).toMatchObject({ registriesWithPlainHttp: [] })
    const { stdout } = await call('run', '--plan', '--plain-http', 'a.invalid:5000/app')
    expect(stdout).toMatch(/^plain HTTP +a.invalid:5000: anyone on the network/m)
  })

  it("finds a VM's customization next to its manifest, and nowhere else", async () => {
    place.put('vm/setup.yaml', '#cloud-config\npassword: hunter2\n')
    for (const customization of ['setup', 'missing', 'vm', '../vm/setup']) {
      const spec = { vmSpec: { osConfig: { type: 'os', customization } } }
      const kind = { apiVersion: 'mycelium.network/v1', kind: 'EndophyteVM' }
      const text = JSON.stringify({ ...kind, metadata: { name: 'a' }, spec })
      const plan = JSON.stringify(await planOf('deploy', place.put('vm/vm.yaml', text)))
      expect(plan.includes('no such file')).toBe(customization !== 'setup')
    }
  })

  it('plans a Kubernetes manifest, with warnings', async () => {
    expect(await planOf('deploy', place.put('k.yaml', KUBERNETES))).toMatchObject({
      survive: 'restart',
      memoryMebibytes: 4480,
      cpus: 3,
      warnings: [expect.stringMatching(/:2: a Service/), expect.stringMatching(/:7: replicas/)],
    })
    const spec = { containers: [{ image: 'a' }], volumes: [{ persistentVolumeClaim: {} }] }
    const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [{ kind: 'Pod', spec }] })
    expect(await planOf('deploy', place.put('k.json', list))).toMatchObject({ survive: 'memory' })
  })
})

describe('run --plan', () => {
  it('does not parse arguments after the image, and preserves volumes by default', async () => {
    const words = '-dp 8080:80 -e A=hunter2 -m 128m nginx:1 nginx -o x -p 1 --version'.split(' ')
    expect(await planOf('run', ...words)).toMatchObject({
      name: 'nginx',
      ports: [{ port: 8080 }],
      memoryMebibytes: 512,
      survive: 'memory',
      selection: { survive: 'restart' },
    })
  })

  it('accepts an image archive, even if the image has no name', async () => {
    place.put('manifest.json', JSON.stringify([{ Config: `blobs/sha256/${'a'.repeat(64)}` }]))
    execFileSync('tar', ['-cf', 'My_App.tar', 'manifest.json'], { cwd: place.folder })
    expect(await planOf('run', place.path('My_App.tar'))).toMatchObject({
      name: 'my-app',
      services: [{ image: `sha256:${'a'.repeat(64)}` }],
      archives: ['My_App.tar'],
    })
  })
})

it.each<[string, string, RegExp]>([
  ['deploy FILE', KUBERNETES, /is for Kubernetes.*--plan/],
  ['deploy FILE', '', /has neither services/],
  [
    'deploy FILE',
    'services:\n a:\n  image: A\n  gpus: all',
    /:3: an image.*\n.*:4: gpus.*\n.*2 errors/,
  ],
  ['deploy FILE --plan --cpus 1', 'services: {a: {image: a, cpus: 1.5}}', /give --cpus 2/],
  ['deploy FILE --no-network', SHOP, /for the manifest of a VM/],
  ['deploy FILE --survive disk', 'kind: EndophyteVM', /--survive is for Compose projects/],
  ['deploy nextcloud', '', /not a file or directory.*run nextcloud/],
  ['deploy --follow', '', /--follow needs --git/],
  ['deploy --git http://a.invalid/a', '', /must be https:/],
  ['deploy --git https://a:hunter2@a.invalid/a', '', /has a password.*--git-token-file/],
  ['deploy FILE --git https://a.invalid/a', '', /reads no local file.*--path/],
  ['deploy --git https://a.invalid/a --import FILE', '', /--import is not for --git/],
  ['deploy --git https://a.invalid/a --git-key FILE', '', /takes a token/],
  ['deploy --git git@a.invalid:a --git-key FILE', 'ssh-ed25519 AAAA', /must be a private key/],
  ['run nginx --plan', '', /--plan must come before the image/],
  ['deploy --plan FILE', 'services: {a: {image: a, volumes: ["..:/a"]}}', /has data.*--import/],
  ['run --env-file FILE nginx', '# a\nexport A=hunter2', /:2: must be NAME=VALUE/],
  ['run --login a:hunter2@docker.io nginx', '', /must be USER@REGISTRY/],
  ['run --login a@b.invalid nginx', '', /no image of the project comes from b.invalid/],
  ['run --plain-http nginx', '', /no registry but Docker Hub/],
  ['run --insecure-registry index.docker.io nginx', '', /and not Docker Hub/],
  ['run --insecure-registry http://a.invalid a.invalid/app', '', /must be HOST/],
  [
    'deploy --plain-http FILE',
    'services: {a: {image: a.invalid/a}, b: {image: b.invalid/b}}',
    /a.invalid and b.invalid.*--insecure-registry HOST/,
  ],
  ['run -m much nginx', '', /as 512, 512m or 2g/],
])('%s with %j is refused before any request to a node', async (line, text, message) => {
  const file = place.put('wrong/file', text)
  const { exitCode, stderr } = await call(
    ...line.split(' ').map((word) => word.replace('FILE', file)),
  )
  expect(stderr).toMatch(message)
  expect(stderr).not.toContain('hunter2')
  expect(exitCode).toBe(2)
})
