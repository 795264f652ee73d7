/** Tests people, keys, roles and the remote command line, on three full nodes without guests. */
import { once } from 'node:events'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { type AddressInfo, connect, createServer } from 'node:net'
import { fileURLToPath } from 'node:url'
import {
  API_HOST_NAME,
  ask,
  askCommand,
  codeOf,
  type Login,
  readContext,
} from '@mycelium/component'
import { contextFolderOf, pathsOf } from '@mycelium/component/cli'
import { type Caller, converse } from '@mycelium/component/conversation'
import { createAuthority } from '@mycelium/etcd'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { missingSandbox, useBundleAsProgram } from '@mycelium/test-support/own-program'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { BODY_BYTES_MAX } from '../../packages/component/src/admin/server.ts'
import { BUILT_IN } from '../../packages/node/src/composition.ts'
import type { Daemon } from '../../packages/node/src/daemon/daemon.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { commandsOf, type Level, LEVELS } from './reviewed-access.ts'
import { loginBySsh } from './ssh-calls.ts'
import { PATIENCE, TEST_MS_MAX } from '../../packages/node/test/volumes-kit.ts'
import { filesContaining } from '../../packages/node/test/stored-files.ts'

vi.setConfig({ testTimeout: TEST_MS_MAX, hookTimeout: TEST_MS_MAX })

const FORBIDDEN = 'ERR_NODE_FORBIDDEN'
const SOURCE = {
  model: { services: {} },
  environment: {},
  passwords: [],
  ports: [],
  files: [],
  archives: [],
  logins: [],
}
/** An input that is valid for every command with a target. */
const INPUT = {
  source: { ...SOURCE, kind: 'file', name: 'a' },
  compose: 'none',
  // Without a key, nothing is fetched from it.
  ...{ url: 'ssh://git@127.0.0.1:1/none', part: 'images', window: 'off' },
  service: 'web',
  command: ['true'],
  kind: 'volume',
  owner: 'db',
  path: '/',
  direction: 'out',
  volume: 'db',
  snapshot: 'first',
  image: 'none',
  backups: 0,
  ...{ port: 22, rules: {} },
}

const place = new Place()
const daemons: Daemon[] = []
const words = (line: string): string[] => line.split(' ')
const local = (line: string, node = 'a') => must(...words(line), '--data-dir', place.path(node))
const as = (context: string, line: string) => must('--context', context, ...words(line))
const socketOf = (loginContext: string): string => pathsOf({ loginContext }).socket
const loginOf = (context: string): Promise<Login> => readContext(contextFolderOf({}, context))
const login = (name: string, token: string | Buffer) =>
  must('login', '--name', name, '--token-file', place.put('token', token))
const addPerson = async (name: string, ...grants: string[]) =>
  await login(name, await local(`person add ${name} --grant ${grants.join(' --grant ')}`))
const addProject = (name: string, namespace?: string) =>
  askCommand(daemons[0]!.socket, 'guestless.add', { name, namespace })

function call(context: string, name: string, input: object): Promise<unknown> {
  return BUILT_IN.commands.get(name)?.spec.isStreamed
    ? converse(socketOf(context), { name, input }, { onMessage: () => {} })
    : askCommand(socketOf(context), name, input)
}

/** Opens a stream that waits for its caller. `ended` resolves to its error. */
async function openUpload(context: string): Promise<{ caller: Caller; ended: Promise<string> }> {
  const { promise, resolve, reject } = Promise.withResolvers<Caller>()
  const command = { name: 'image.upload', input: { name: 'never', file: 'file' } }
  const running = converse(socketOf(context), command, {
    onMessage: (_, caller) => resolve(caller),
  })
  void running.catch(reject)
  return { ended: running.then(String, String), caller: await promise }
}

async function endpointOf(context: string) {
  const { ca, addresses } = await loginOf(context)
  return {
    ca,
    servername: API_HOST_NAME,
    host: '127.0.0.1',
    port: Number(addresses[0]?.split(':')[1]),
  }
}

async function start(name: string, accessPort = 0): Promise<Daemon> {
  const daemon = await place.start(name, { vms: false, accessPort, sshPort: 0 })
  await local('status --wait', name)
  return daemon
}

beforeAll(useBundleAsProgram)
beforeAll(async () => {
  // A remote import stages its files in the caller's data directory.
  vi.stubEnv('MYCELIUM_DATA_DIR', place.path('laptop'))
  const components = [fileURLToPath(new URL('programs/guestless-component.ts', import.meta.url))]
  place.put('etc/config.yaml', JSON.stringify({ components }))
  await local('init --name garden')
  daemons.push(await start('a'))
})
afterAll(async () => {
  vi.unstubAllEnvs()
  await place[Symbol.asyncDispose]()
})

it('runs nothing before the first key, and reports a port that is taken', async () => {
  const { text } = await ask(daemons[0]!.socket, { method: 'GET', path: '/metrics' })
  expect(text).toContain('mycelium_component_running{component="access"} 0')
  await using taken = createServer().listen(0, '127.0.0.1')
  await once(taken, 'listening')
  await local('init --name other', 'other')
  await using _other = await start('other', (taken.address() as AddressInfo).port)
  await expect(local('key create ci --grant network=read', 'other')).rejects.toThrow(
    /EADDRINUSE.*set accessPort/,
  )
  expect(await local('key list', 'other')).not.toContain('ci')
})

it('an invitation works once, from a file as an editor saves it', async () => {
  await local('namespace create shop --memory 8g --disk 200g --projects 5')
  const token = await local('person add ann --grant shop=admin')
  const invitation = Buffer.from(token.slice('myc1_login-'.length), 'base64url')
  place.put('etc/contexts/invited/login.json', `\ufeff${invitation.toString()}\r\n`)
  await expect(as('invited', 'ps')).rejects.toThrow('may not do that')
  await expect(login('ann', token.slice(0, -20))).rejects.toThrow('no whole token')
  const saved = Buffer.from(`\ufeff  ${token.replaceAll(/.{76}/g, '$&\r\n')} \r\n`, 'utf16le')
  expect(await login('ann', saved)).toContain('You are ann in garden: shop=admin.')
  expect(statSync(place.path('etc/contexts/ann/login.json')).mode & 0o777).toBe(0o600)
  await expect(login('ann', token)).rejects.toThrow('there is a context ann already')
  await expect(login('again', token)).rejects.toThrow('unknown, used, expired or revoked')
  await as('invited', 'logout')
  expect(await must('context')).toBe('CONTEXT  NETWORK\nann *    garden\n')
  expect(await as('ann', 'whoami')).toBe('ann: shop=admin\n')
})

it('has a reviewed level for every command', () => {
  expect(commandsOf(LEVELS)).toEqual([...BUILT_IN.commands.keys()].sort())
})

it.each<[string, Level[]]>([
  ['shop=read', ['shop=read']],
  ['shop=operate', ['shop=read', 'shop=operate']],
  ['shop=admin', ['shop=read', 'shop=operate', 'shop=admin']],
  ['network=read', ['network=read']],
  ['network=operate', ['network=read', 'network=operate']],
  ['network=admin', ['network=read', 'network=operate', 'network=admin']],
  ['shop=admin network=admin', LEVELS.filter((one) => one !== 'local' && one !== 'anyone')],
])(
  '%s runs exactly the reviewed commands remotely, and none in another namespace',
  async (grants, levels) => {
    const person = grants.replaceAll(/\W/g, '-')
    await addPerson(person, ...words(grants))
    await Promise.all([addProject('cart', 'shop'), addProject('photos')])
    const targeted = commandsOf(['shop=read', 'shop=operate', 'shop=admin', 'both'])
    using ssh = await loginBySsh(daemons[0]!.socket, person)
    const https = (name: string, input: object) => call(person, name, input).catch(codeOf)
    // The short form tries the local commands only with the highest grants.
    const triesLocal = IS_LONG_FORM || levels.includes('both')
    // One function decides for both protocols, so it tries SSH only with the lowest and highest.
    const triesSsh = triesLocal || grants === 'shop=read'
    for (const codeOfCall of triesSsh ? [https, ssh.codeOfCall] : [https]) {
      const admitted: string[] = []
      for (const name of commandsOf(LEVELS.filter((one) => triesLocal || one !== 'local'))) {
        const attempt = (input: object) => codeOfCall(name, input)
        const hasTarget = targeted.includes(name)
        const foreign = name.startsWith('network.') ? { namespace: 'default' } : {}
        if (hasTarget)
          expect(await attempt({ ...INPUT, name: 'photos', ...foreign }), name).toBe(FORBIDDEN)
        // A list is no valid input, so a command that is admitted with it changes nothing.
        if ((await attempt(hasTarget ? { ...INPUT, name: 'cart' } : [])) !== FORBIDDEN)
          admitted.push(name)
        if (name === 'project.remove') await addProject('cart', 'shop')
      }
      expect(admitted.sort()).toEqual(commandsOf(['anyone', ...levels]))
      expect(await codeOfCall('guestless.add', { name: 'x' })).toBe(FORBIDDEN)
    }
  },
)

it('a private network belongs to its namespace, and stays while it has members', async () => {
  expect(await local('network create data')).toMatch(/^data is [\d.]+\/24/)
  expect(await as('ann', 'network ls')).toContain('There are no private networks')
  await expect(as('ann', 'network rm data')).rejects.toThrow('shop has no private network data')
  await as('ann', 'network create data')
  await expect(as('ann', 'network create data')).rejects.toThrow('data already')
  await expect(local('network create host')).rejects.toThrow('reserved by Docker')
  await expect(local('network create a --namespace none')).rejects.toThrow('no namespace none')
  await askCommand(daemons[0]!.socket, 'guestless.add', { name: 'photos', joins: true })
  expect(await local('network')).toMatch(/default .* photos +db [\d.]+\.2\ndata +shop /)
  await expect(local('network rm data')).rejects.toThrow('data is used by photos')
  expect(await as('ann', 'network rm data')).toBe('data is removed.\n')
})

it('lists and errors show nothing of other namespaces', async () => {
  expect(await as('ann', 'ps')).toMatch(/^cart is unfinished.*\n {2}namespace: shop\n(?: .*\n)*$/)
  expect(await as('network-admin', 'ps')).toContain('There are no projects')
  expect(await as('ann', 'namespace')).toMatch(/TASKS\nshop +0 of 5 +0 of 8192 MiB .* no +any\n$/)
  await local('volume create cart --size 1M --copies 1')
  expect(await call('network-read', 'backup.show', {})).toHaveProperty(
    'items.0.name',
    'volume.cart',
  )
  await expect(as('ann', 'snapshot list cart')).rejects.toThrow(/or volume cart\n$/)
  await expect(as('ann', 'snapshot list')).rejects.toThrow('name a project')
  await expect(as('ann', 'logs absent')).rejects.toThrow('there is no project or VM absent')
})

it.each([
  [{ namespace: 'default' }, 'it needs admin in default'],
  [{ defaults: { isShared: true } }, 'the shared address needs admin on the network'],
  [
    { source: { ...SOURCE, shares: [{ name: 'nas', revision: '', options: [], paths: [] }] } },
    'mounting a share needs admin on the network',
  ],
  [
    {
      source: {
        ...SOURCE,
        ports: [{ service: 'a', port: 1, protocol: 'tcp', address: '127.0.0.1' }],
      },
    },
    'on 127.0.0.1 needs admin on the network',
  ],
  [
    { source: { ...SOURCE, ports: [{ service: 'a', port: 1, protocol: 'tcp' }] } },
    'need a LAN address',
  ],
  [{ name: 'cart', namespace: 'default' }, 'cannot move'],
  [
    { wishes: { memoryMebibytes: 4_097 } },
    'shop would have 8194 MiB of memory, and its quota is 8192',
  ],
])('a deploy stays within its namespace: %#', async (input, refusal) => {
  await expect(
    call('ann', 'project.deploy', { name: 'new', source: SOURCE, ...input }),
  ).rejects.toThrow(refusal)
})

it.skipIf(missingSandbox())('so does a pasted text (needs user namespaces)', async () => {
  const paste = (person: string, more: string, wishes = {}) => {
    const compose = `services: {web: {image: pasted-image, ${more}}}`
    return call(person, 'project.deploy-text', { name: 'new', compose, wishes }).catch(String)
  }
  const port = 'ports: ["127.0.0.1:80:80"]'
  expect(await paste('ann', port)).toContain('on 127.0.0.1 needs admin on the network')
  expect(await paste('ann', '', { isShared: true })).toContain('shared address needs admin')
  const large = { memoryMebibytes: 8_193 }
  expect(await paste('shop-admin-network-admin', port, large)).toContain('its quota is 8192')
  const audit = await local('audit show')
  expect(audit).toMatch(/project-deploy-text .*caller=ann/)
  expect(audit).not.toContain('pasted-image')
})

it.skipIf(missingSandbox())('another system deploys text (needs user namespaces)', async () => {
  const { platform } = process
  Object.defineProperty(process, 'platform', { value: 'darwin' })
  onTestFinished(() => void Object.defineProperty(process, 'platform', { value: platform }))
  place.put('My.Blog/compose.yaml', 'services: {web: {image: $IMAGE}}')
  place.put('My.Blog/.env', '\ufeffIMAGE=nginx\r\n')
  const deploy = (flags: string) => as('ann', `deploy ${place.path('My.Blog')} ${flags}`)
  expect(await deploy('--plan')).toMatch(/^project +myblog\nservices +web: nginx$/m)
  await expect(deploy('--yes --memory 9g')).rejects.toThrow('its quota is 8192')
  await expect(deploy('--no-start')).rejects.toThrow('--no-start needs Linux')
  place.put('My.Blog/site/index.html', '')
  await expect(deploy('--yes')).rejects.toThrow('also has site')
})

it('audits callers and refusals, and stores no secret', async () => {
  await expect(as('ann', 'rm photos')).rejects.toThrow(
    'ann may not do that: it needs admin in default',
  )
  await as('ann', 'rm cart')
  await vi.waitFor(async () => {
    const audit = await local('audit show')
    expect(audit).toMatch(/project-remove .*refused: ann may not.*caller=ann/)
    expect(audit).toMatch(/project-remove .*caller=ann .*namespace=shop/)
  }, PATIENCE)
  const { secret } = await loginOf('ann')
  expect(filesContaining(place.path('a'), secret)).toEqual([])
})

it('a key never has more than its maker has now', async () => {
  await addPerson('bob', 'shop=operate')
  await expect(as('bob', 'key create ci --grant shop=admin')).rejects.toThrow(
    'bob lacks shop=admin',
  )
  await login('ci', await as('bob', 'key create ci --grant shop=operate --ttl 90d'))
  await expect(as('ci', 'key create more --grant shop=read')).rejects.toThrow('only people')
  const sshKey = {
    person: 'bob',
    publicKey: `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${'A'.repeat(43)}`,
  }
  for (const other of ['ci', 'ann'])
    await expect(call(other, 'ssh.add', sshKey)).rejects.toThrow('only bob and admins')
  await as('bob', 'key create old --grant shop=read')
  await as('bob', 'key remove old')
  await expect(as('ann', 'key remove bob/ci')).rejects.toThrow('there is no key')
  expect(await as('bob', 'key list')).toMatch(/GRANTS\nbob\/login.*\nbob\/ci .*\n$/)
  await local('person set bob --grant shop=read --grant network=admin')
  expect(await as('ci', 'whoami')).toBe('key bob/ci: shop=read\n')
  await login('tablet', await local('person invite bob'))
  await as('tablet', 'logout')
  expect((await local('key list')).match(/bob\/login/g)).toHaveLength(1)
  await local('person remove bob')
  expect(await local('person')).not.toContain('bob')
  await expect(as('ci', 'whoami')).rejects.toThrow('revoked')
})

it.each([
  ['person add ann --grant shop=read', 'ann exists already'],
  ['person add cy --grant shop=owner', 'must be NAMESPACE=ROLE'],
  ['person add cy --grant constructor=read', 'there is no namespace constructor'],
  ['person add cy --grant shop=read --grant shop=admin', 'only one role'],
  ['person invite cy', 'there is no person cy'],
  ['namespace create network', 'is built in'],
  ['namespace create shop', 'already'],
  ['namespace remove shop', 'ann still has a role in shop'],
  ['whoami', 'the local socket has no login'],
  ['ps --context ann', 'either --context or --data-dir'],
])('refuses "%s"', async (line, refusal) => {
  await expect(local(line)).rejects.toThrow(refusal)
})

it('a namespace is changed, and is removed once it is empty', async () => {
  await local('namespace create lab --projects 1 --memory 1g --lan')
  await local('namespace set lab --projects none')
  expect(await local('namespace')).toMatch(/^lab +0 +0 of 1024 MiB +0 MiB +yes +any$/m)
  await addProject('probe', 'lab')
  await expect(local('namespace remove lab')).rejects.toThrow('still has the project probe')
  await local('rm probe')
  await local('namespace remove lab')
})

it('serves only commands, only with a key, and within its limits', async () => {
  const endpoint = await endpointOf('ann')
  for (const path of ['/metrics', '/openapi.json', '/v1/commands/status']) {
    const [response] = (await once(request({ ...endpoint, path }).end(), 'response')) as [
      IncomingMessage,
    ]
    expect([response.resume().statusCode, response.rawHeaders.join().includes('mycelium')]).toEqual(
      [403, false],
    )
    expect((await ask(socketOf('network-admin'), { method: 'GET', path })).status).toBe(400)
  }
  await expect(call('ann', 'vm.list', { more: 'x'.repeat(BODY_BYTES_MAX) })).rejects.toThrow(
    /at most|no answer/,
  )
  const idle = Array.from({ length: 32 }, () => connect({ ...endpoint, localAddress: '127.0.0.2' }))
  onTestFinished(() => idle.forEach((socket) => socket.destroy()))
  await Promise.all(idle.map((socket) => once(socket, 'connect')))
  const further = request({ ...endpoint, localAddress: '127.0.0.2' }).end()
  await expect(once(further, 'response')).rejects.toMatchObject({ code: 'ECONNRESET' })
  await as('ann', 'whoami')
})

it('sends its key to no server of another CA', async () => {
  const other = { ...(await loginOf('ann')), ca: createAuthority().cert }
  place.put('etc/contexts/other/login.json', JSON.stringify(other))
  await expect(as('other', 'whoami')).rejects.toThrow(/no node of garden answers.*_GET_ISSUER/)
})

it('uploads an image, and writes nothing outside its directory', async () => {
  const [kernel, initrd] = [
    place.put('kernel', Buffer.alloc(200_000, 'k')),
    place.put('initrd', 'i'),
  ]
  const files = `${kernel} --format kernel --initrd ${initrd}`
  const digest = (await local(`image import near ${files}`)).slice(-13)
  expect(await as('network-admin', `image import far ${files}`)).toContain(digest)
  const { caller, ended } = await openUpload('network-admin')
  await caller.send({ path: 'file/../outside' })
  expect(await ended).toContain('invalid path')
  expect(readdirSync(place.path('a/incoming'))).toEqual([])
})

it('a revocation at another node ends open streams', async () => {
  await login('robot', await local('key create robot --grant network=admin'))
  const streams = await Promise.all(Array.from({ length: 16 }, () => openUpload('robot')))
  await expect(openUpload('robot')).rejects.toThrow('runs 16 commands already')
  for (const name of ['b', 'c']) {
    await local(
      `join --token-file ${place.put('token', await local('token create --type full'))}`,
      name,
    )
    daemons.push(await start(name))
  }
  await local('key remove robot', 'b')
  for (const { ended } of streams) expect(await ended).toContain('revoked')
})

it('goes on at a node that has joined later, and only reads without a majority', async () => {
  await vi.waitFor(async () => {
    expect((await as('network-admin', 'members')).match(/ (?:voter|leader)\b/g)).toHaveLength(3)
    expect(
      readFileSync(place.path('etc/contexts/network-admin/addresses'), 'utf8').split(','),
    ).toHaveLength(3)
  }, PATIENCE)
  await daemons[0]![Symbol.asyncDispose]()
  await vi.waitFor(() => as('network-admin', 'namespace set shop --lan'), PATIENCE)
  const stream = IS_LONG_FORM && (await openUpload('network-admin'))
  const { stdout } = await mycelium('status', '-o', 'json', '--context', 'network-admin')
  const { node } = JSON.parse(stdout) as Daemon['status']
  await daemons
    .slice(1)
    .find(({ status }) => status.node !== node)!
    [Symbol.asyncDispose]()
  await vi.waitFor(async () => {
    const [read, change] = await Promise.all(
      ['nodes', 'token create'].map((line) =>
        mycelium(...words(line), '--context', 'network-admin'),
      ),
    )
    expect([read?.exitCode, read?.stderr]).toEqual([0, expect.stringContaining('last known state')])
    expect(change?.stderr).toContain('only lets remote callers read')
  }, PATIENCE)
  if (stream) expect(await stream.ended).toContain('no majority')
})
