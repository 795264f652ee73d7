/** Tests a revocation against all that the components declare, without guests. */
import { mkdirSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { askCommand, type Component, type Links, type NodeContext } from '@mycelium/component'
import { pathsOf } from '@mycelium/component/cli'
import type { KnownSecret } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import { freePorts } from '@mycelium/test-support/member-process'
import { expect, it, onTestFinished, vi } from 'vitest'
import { PROJECTS_PREFIX } from '../../packages/compose/src/component/commands.ts'
import { COMPONENTS } from '../../packages/node/src/components.ts'
import { Composition } from '../../packages/node/src/composition.ts'
import { type Daemon, startDaemon } from '../../packages/node/src/daemon/daemon.ts'
import { createLogger } from '../../packages/node/src/daemon/logger.ts'
import { configOf } from '../../packages/node/src/config/read-config.ts'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { PEER_DECLARATIONS } from '../../packages/node/test/peer-declarations.ts'
import { PATIENCE, TEST_MS_MAX } from '../../packages/node/test/volumes-kit.ts'
import type { NodeLinks } from '../../packages/rhizomorph/src/component/index.ts'

vi.setConfig({ testTimeout: TEST_MS_MAX })

const PROBE = fileURLToPath(new URL('../access/programs/state-probe.ts', import.meta.url))
const SECRETS = (await Promise.all(COMPONENTS.flatMap((one) => one.loadSecret?.() ?? []))).flat()
const SETTINGS = { vms: false, voters: 1, accessPort: 0, pagePort: 0, sshPort: 0 } as const
/** The transports that the daemon of the thief uses itself. Its links depend on them. */
const TAKEN = ['faults', 'links', 'ports']

/** The secrets that need a guest or an outside service. The test writes a record for each. */
const PLANTED: Readonly<Record<string, object>> = {
  'alert-receiver': { name: 'pager', id: '1' },
  'backup-login': { url: 's3:bucket', revision: '1' },
  'ceph-key': { fsid: '1', allow: [] },
  'dns-login': {},
  'edge-access': {},
  'git-credential': { name: 'blog', following: { id: '1' } },
  'kubernetes-agent': {},
  'kubernetes-keys': {},
  'project-key': { name: 'photos', id: '1' },
  tpm: { name: 'desk', id: '1', hosts: [], userData: { tpmKey: '' } },
  'user-data': { name: 'web', id: '1', hosts: [], userData: { text: '' } },
  'vpn-key': {},
  'witness-login': { url: 'davs://witness.invalid/' },
}

const eventually = (check: () => unknown) => vi.waitFor(check, PATIENCE)

/** Returns the local addresses of the TCP sockets on which this process listens. */
function listeners(): string[] {
  const own = readdirSync('/proc/self/fd').map((fd) => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`)
    } catch {
      return '' // It was the directory's own descriptor.
    }
  })
  return ['tcp', 'tcp6']
    .flatMap((table) => readFileSync(`/proc/self/net/${table}`, 'utf8').split('\n'))
    .map((line) => line.trim().split(/\s+/))
    .filter((fields) => fields[3] === '0A' && own.includes(`socket:[${fields[9]}]`))
    .map(([, address = '']) => address)
}

/** Returns the ports of bob, who alone has the address 127.0.0.2. */
const portsOfBob = (): number[] =>
  listeners().flatMap((one) => (one.startsWith('0200007F:') ? parseInt(one.slice(9), 16) : []))

/** Tries every declared exchange with the key in a data directory, and lists those that arrive. */
async function reachedWithKeyOf(dataDir: string, { status }: Daemon, isMember: boolean) {
  const target = status.node as NodeId
  const made = Promise.withResolvers<NodeContext & Links>()
  const thief: Component = {
    ...{ name: 'thief', needs: ['links'], starts: 'always' },
    load: async () => (context) => (made.resolve(context as never), { handlers: {} }),
  }
  const paths = pathsOf({ dataDir })
  const values = { listen: ['/ip4/127.0.0.2/tcp/0'], peers: status.listening }
  const loaded = await configOf(paths, [{ name: 'test', values }])
  const links = COMPONENTS.filter(({ name }) => name === 'links')
  const effective = { ...loaded, composition: new Composition([...links, thief]) }
  const logger = createLogger({ level: 'error', form: 'json', write: () => {}, unixMs: Date.now })
  await using _daemon = await startDaemon({ logger }, { paths, effective, version: '0.0.0' })
  const context = await made.promise
  await eventually(() =>
    expect(isMember ? context.fabric.peers.length > 0 : context.isSelfRevoked?.()).toBe(true),
  )
  const tried = PEER_DECLARATIONS.filter(
    ({ declaration }) => !TAKEN.includes(declaration.spec.name),
  )
  const outcomes = tried.map(async ({ declaration: { carrier, spec } }) => {
    const options = { signal: AbortSignal.timeout(20_000) }
    const attempt =
      carrier === 'transport'
        ? context.transport(spec.name).request(target, Buffer.from('{}'), options)
        : context.channels.open(target, spec.name, options).then((one) => one.abort(new Error()))
    const code = await attempt.then(
      () => 'answered',
      (error: { code?: string }) => error.code,
    )
    // A handler that rejects the empty request has got it.
    return code === 'answered' || code === 'ERR_TRANSPORT_REFUSED' ? spec.name : []
  })
  return (await Promise.all(outcomes)).flat()
}

/** Starts a daemon, and returns what it gives a component. */
async function launchProbed(
  { place, daemons }: { readonly place: Place; readonly daemons: AsyncDisposableStack },
  name: string,
  host = '127.0.0.1',
) {
  const made = Promise.withResolvers<NodeContext & NodeLinks>()
  const probe: Component = {
    ...{ name: 'probe', needs: ['links'], starts: 'always' },
    load: async () => (context) => (made.resolve(context as never), { handlers: {} }),
  }
  const paths = pathsOf({ dataDir: place.path(name) })
  const values = { ...SETTINGS, nodeName: name, listen: [`/ip4/${host}/tcp/0`] }
  const loaded = await configOf(paths, [{ name: 'test', values }])
  const effective = { ...loaded, composition: new Composition([...COMPONENTS, probe]) }
  const logger = createLogger({ level: 'error', form: 'json', write: () => {}, unixMs: Date.now })
  const daemon = daemons.use(await startDaemon({ logger }, { paths, effective, version: '0.0.0' }))
  return { daemon, context: made.promise }
}

/** Also waits until that daemon is ready. */
async function startProbed(...args: Parameters<typeof launchProbed>) {
  const [{ place }, name] = args
  const { context } = await launchProbed(...args)
  await must('status', '--wait', '--data-dir', place.path(name))
  return await context
}

it('a revoked full node has no secret unnamed, no port and no request left', async () => {
  const [, program = ''] = process.argv
  process.argv[1] = BUNDLE // A daemon starts its backup worker as this program.
  onTestFinished(() => void (process.argv[1] = program))
  await using place = new Place()
  place.put('etc/config.yaml', JSON.stringify({ components: [PROBE] }))
  const run = (line: string, node = 'ann') =>
    must(...line.split(' '), '--data-dir', place.path(node))
  const startBob = () => place.start('bob', { ...SETTINGS, listen: ['/ip4/127.0.0.2/tcp/0'] })
  await run('init --name garden')
  const ann = await place.start('ann', SETTINGS)
  await run('status --wait')
  await run(`join --token-file ${place.put('token', await run('token create'))}`, 'bob')
  let bob = await startBob()
  const thief = bob.status.node
  await run('status --wait', 'bob')
  await eventually(() => expect(portsOfBob()).toHaveLength(2))

  const [bridgePort] = await freePorts(1)
  mkdirSync(place.path('backups'))
  for (const line of [
    'person add eve --grant default=read',
    'page on',
    'ssh on',
    `bridge invite parents --at 127.0.0.1:${bridgePort}`,
    `share add nas smb://192.0.2.9/media --user me --password-file ${place.put('password', 'pw')}`,
    'volume create data --size 1M --encrypt',
    `etcd admit app ${place.path('app')}`,
    `backup to ${place.path('backups')}`,
    'backup run',
  ])
    await run(line)
  // Bob has the ports between members, and those of commands, the page, SSH and the bridge.
  await eventually(() => expect(portsOfBob().length).toBeGreaterThanOrEqual(6))
  await bob[Symbol.asyncDispose]()
  const reached = await reachedWithKeyOf(place.path('bob'), ann, true)
  expect(reached).toEqual(expect.arrayContaining(['primary', 'events', 'bridge/1/']))
  bob = await startBob()
  await eventually(() => expect(portsOfBob().length).toBeGreaterThanOrEqual(6))

  for (const secret of SECRETS) {
    for (const [content, entry] of Object.entries(PLANTED)) {
      if (!(content in secret.spec.contents)) continue
      const holders = [ann.status.node, thief]
      const sealed = secret.seal({} as never, entry, Buffer.from('{}'), { holders })
      const key = `${secret.spec.records}planted-${content}`
      await askCommand(ann.socket, 'probe.put', { key, json: JSON.stringify(sealed) })
    }
  }
  // The thief has chosen a repository that needs no credential, and so has no secret.
  const repository = { url: 'https://git.invalid/wiki' }
  const following = { id: '1', repository, keys: {}, seen: '', setOn: thief }
  const wiki = {
    version: 1,
    name: 'wiki',
    id: '1',
    stage: 'new',
    authority: '',
    keys: {},
    following,
  }
  await askCommand(ann.socket, 'probe.put', {
    key: `${PROJECTS_PREFIX}wiki`,
    json: JSON.stringify(wiki),
  })
  const { secrets } = JSON.parse(await run(`revoke ${thief} --reason compromised -o json`)) as {
    secrets: KnownSecret[]
  }
  const declared = SECRETS.flatMap(({ spec }) => Object.keys(spec.contents)).sort()
  expect([...new Set(secrets.map(({ content }) => content))].sort()).toEqual(declared)
  await eventually(() => {
    const named = ann.status.warnings?.filter(({ name }) => name === 'secret-known')
    expect(named?.map(({ subject }) => subject).sort()).toEqual(declared)
  })
  await eventually(async () =>
    expect(await run('ps')).toMatch(/wiki gets no new commits: .* is revoked as compromised/),
  )
  expect((await mycelium('backup', 'run', '--data-dir', place.path('ann'))).stderr).toContain(
    'a compromised node could read the backups',
  )
  // No record has a copy for it any more, whether or not its secret is declared.
  await eventually(async () => {
    const found = await askCommand(ann.socket, 'probe.search', { text: `"${thief}":"` })
    // The page's record has the public certificate of each node.
    expect((found as { keys: string[] }).keys.filter((key) => key !== 'config/page')).toEqual([])
  })

  await eventually(() => expect(portsOfBob()).toEqual([]))
  await bob[Symbol.asyncDispose]()
  expect(await reachedWithKeyOf(place.path('bob'), ann, false)).toEqual([])
})

it('a node whose certificate is revoked has no port until it rejoins', async () => {
  await using place = new Place()
  const run = (line: string, node = 'ann') =>
    must(...line.split(' '), '--data-dir', place.path(node))
  const start = (name: string, host: string) => launchProbed({ place, daemons }, name, host)
  const token = async () => place.put('token', await run('token create --type light'))
  await using daemons = new AsyncDisposableStack()
  await run('init --name garden')
  const ann = await start('ann', '127.0.0.1')
  await run('status --wait')
  await run(`join --token-file ${await token()}`, 'bob')
  let bob = await start('bob', '127.0.0.2')
  const restartBob = async (): Promise<void> => {
    await bob.daemon[Symbol.asyncDispose]()
    bob = await start('bob', '127.0.0.2')
  }
  await run('status --wait', 'bob')
  const { serial } = (await bob.context).membership.status().network!.certificate
  expect(portsOfBob()).toHaveLength(2)

  await (await ann.context).membership.revoke({ serial }, 'removed')
  await eventually(() => expect(portsOfBob()).toEqual([]))
  // It still knows after a restart, with nobody to refuse it.
  await ann.daemon[Symbol.asyncDispose]()
  await restartBob()
  await eventually(() => expect(portsOfBob()).toEqual([]))
  const { membership } = await (await start('ann', '127.0.0.1')).context
  await run('status --wait')
  await run(`rejoin --token-file ${await token()}`, 'bob')
  await eventually(() => expect(portsOfBob()).toHaveLength(2))
  await run('status --wait', 'bob')
  await restartBob()
  await run('status --wait', 'bob')

  // The member that revokes the certificate of a connected node takes it back without a restart.
  const { certificate } = (await bob.context).membership.status().network!
  await membership.revoke({ serial: certificate.serial }, 'removed')
  await eventually(() => expect(portsOfBob()).toEqual([]))
  await run('kv put greeting hello')
  await run(`rejoin --token-file ${await token()}`, 'bob')
  await eventually(async () => expect(await run('kv get greeting', 'bob')).toContain('hello'))
})

it('a light node that a compromised one has admitted has no links until it rejoins', async () => {
  await using place = new Place()
  await using daemons = new AsyncDisposableStack()
  const run = (line: string, node = 'ann') =>
    must(...line.split(' '), '--data-dir', place.path(node))
  const token = async (issuer: string, type: string) =>
    `--token-file ${place.put('token', await run(`token create --type ${type}`, issuer))}`
  const admit = async (issuer: string, name: string, type: string) => {
    await run(`join ${await token(issuer, type)}`, name)
    return await startProbed({ place, daemons }, name)
  }
  await run('init --name garden')
  const first = await launchProbed({ place, daemons }, 'ann')
  await run('status --wait')
  let ann = await first.context
  await admit('ann', 'bob', 'full')
  const [cat, lea] = [await admit('bob', 'cat', 'full'), await admit('bob', 'lea', 'light')]
  for (const name of ['data', 'logs'])
    await run(`volume create ${name} --size 1M --encrypt --allow lea`)
  const open = async ({ channels, membership }: typeof ann) => {
    channels
      .accept('probe')
      [Symbol.asyncIterator]()
      .next()
      .catch(() => {})
    return await vi.waitFor(() => ann.channels.open(membership.node, 'probe'), PATIENCE)
  }
  const [toCat, toLea] = [await open(cat), await open(lea)]
  const overview = async () => (await mycelium('overview', '--data-dir', place.path('ann'))).stdout
  // Host processes link only with these nodes.
  const authorized = () => ann.links.standings.map(({ node }) => node)
  await eventually(async () => expect(await run('nodes')).toMatch(/^bob .*^lea /ms))

  const revoked = await run('revoke bob --reason compromised')
  expect(toLea.state).toBe('closed')
  expect(authorized()).not.toContain(lea.membership.node)
  expect(toCat.state).not.toBe('closed')
  expect(authorized()).toContain(cat.membership.node)
  expect(revoked.match(/^\w+ is locked out/gm)).toEqual(['lea is locked out'])
  const expectLockedOut = async () => {
    expect(await run('nodes')).toMatch(/^lea .* locked out/m)
    expect(await run('secrets')).toMatch(/^volume-key\/data .*lea \(locked out\)/m)
    const verdict = await overview()
    expect(verdict).toMatch(
      /lea is locked out, because .*\n.* rejoin.* revoke lea --reason compromised/,
    )
    expect(verdict).toContain('A revoked or locked-out node knows the key of a volume (data)')
  }
  await eventually(() => run('secrets accept volume-key/logs'))
  await eventually(expectLockedOut)

  await first.daemon[Symbol.asyncDispose]()
  ann = await startProbed({ place, daemons }, 'ann')
  await eventually(expectLockedOut)
  expect(authorized()).not.toContain(lea.membership.node)

  await run(`rejoin ${await token('ann', 'light')}`, 'lea')
  await eventually(() => expect(authorized()).toContain(lea.membership.node))
  expect(await run('nodes')).not.toContain('locked out')
  expect(await run('secrets')).not.toContain('lea')
  await eventually(async () =>
    expect(await overview()).toContain('A revoked node knows the key of'),
  )
})
