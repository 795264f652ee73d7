/**
 * Compares our etcd API with etcd. Each has 3 durable members, and the client uses mutual TLS to a
 * follower. It first sends Kubernetes-style transactions directly, then config maps through an
 * unmodified kube-apiserver. etcd uses plain text between its members, and we use TLS.
 */
import { execFileSync } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { clientOf } from '@mycelium/component'
import { certifyClient, certifyServer, createAuthority, type Credentials } from '@mycelium/etcd'
import { ETCD_COMMANDS } from '@mycelium/etcd/component'
import { freePorts, MemberProcess } from '@mycelium/test-support/member-process'
import { median, spread } from '@mycelium/test-support/statistics'
import { STOCK_PROGRAMS } from '@mycelium/test-support/stock-programs'
import { root } from '@mycelium/test-support/system'
import { configMapsAt, keysAt, load, type Objects } from './kubernetes/objects.ts'
import type { Contender } from './primary/contender.ts'
import { findEtcd } from './primary/etcd-program.ts'
import { createEtcdContender } from './primary/etcd.ts'
import { createMyceliumContender } from './primary/mycelium.ts'
import { memoryMegabytes } from './primary/process-figures.ts'

const ROUNDS = 5
const KEYS = 1_500
const CONFIG_MAPS = 300

const AUTHORITY = createAuthority()
const SERVER = certifyServer(AUTHORITY, ['127.0.0.1'])
const CLIENT = certifyClient(AUTHORITY, 'bench')

interface Side {
  readonly contender: Contender
  readonly folder: string
  /** The URL of a follower. */
  readonly url: string
  readonly credentials: Credentials
  readonly figures: Map<string, number[]>
}

/** @param ports - the ports on which the members serve TLS */
type Start = (
  folder: string,
  ports: readonly number[],
) => Promise<{ readonly contender: Contender; admit(): Promise<Credentials> }>

const startOurs: Start = async (folder, ports) => {
  const more = (index: number) => ['--etcd-listen', `127.0.0.1:${ports[index]}`]
  const paths = { socket: join(folder, 'member0', 'mycelium.sock') }
  const admit = () => clientOf(ETCD_COMMANDS)('etcd.admit', { name: 'bench' }, { paths })
  return { contender: await createMyceliumContender(folder, more), admit }
}

const startEtcd: Start = async (folder, ports) => {
  const { ca, cert, key } = write(join(folder, 'member'), SERVER)
  const contender = await createEtcdContender(findEtcd(), folder, (index, plain) => [
    ...['--listen-client-urls', `${plain},https://127.0.0.1:${ports[index]}`],
    ...['--cert-file', cert, '--key-file', key, '--trusted-ca-file', ca],
    ...['--client-cert-auth', '--enable-grpc-gateway=false'],
  ])
  return { contender, admit: () => Promise.resolve(CLIENT) }
}

/** Both sides run throughout and take short turns, so that machine load affects both equally. */
export async function bench(): Promise<readonly object[]> {
  execFileSync('npm', ['run', '--silent', 'stock-programs'], { cwd: root, stdio: [0, 2, 2] })
  await using ends = new AsyncDisposableStack()
  const [ours, peer] = [await startSide(startOurs, ends), await startSide(startEtcd, ends)]
  const run = async (
    how: string,
    open: (side: Side) => Objects | Promise<Objects>,
    count: number,
  ) => {
    console.error(how)
    const turns = []
    for (const side of [ours, peer]) turns.push({ side, objects: ends.use(await open(side)) })
    // The first round is a warm-up, in which code is compiled and files grow.
    for (let round = -1; round < ROUNDS; round++) {
      for (const { side, objects } of turns) {
        const rates = Object.entries(await load(objects, round < 0 ? 2 * count : count))
        if (round >= 0) for (const [what, rate] of rates) note(side, `${what}, ${how}`, rate)
      }
    }
  }
  await run('directly', ({ url, credentials }) => keysAt(url, credentials), KEYS)
  await run('through kube-apiserver', (side) => configMapsOf(side, ends), CONFIG_MAPS)
  for (const side of [ours, peer]) weigh(side, 'after all')
  return [...ours.figures].map(([name, values]) => ({
    ...{ name, unit: name.startsWith('memory') ? 'MB' : 'per s', samples: values.length },
    ...{ ours: median(values), oursSpread: spread(values) },
    ...{ peerName: peer.contender.name, peer: median(peer.figures.get(name) ?? []) },
  }))
}

async function startSide(start: Start, ends: AsyncDisposableStack): Promise<Side> {
  const folder = mkdtempSync(join(tmpdir(), 'mycelium-bench-'))
  ends.defer(() => rmSync(folder, { recursive: true }))
  const ports = await freePorts(3)
  const { contender, admit } = await start(folder, ports)
  ends.defer(() => contender.stop())
  await contender.start()
  const credentials = await admit()
  const leader = await contender.leader()
  const url = `https://127.0.0.1:${ports[contender.members().findIndex((one) => one !== leader)]}`
  const side = { contender, folder, url, credentials, figures: new Map<string, number[]>() }
  weigh(side, 'at its start')
  return side
}

function note({ figures }: Side, name: string, ...values: readonly number[]): void {
  figures.set(name, [...(figures.get(name) ?? []), ...values])
}

function weigh(side: Side, when: string): void {
  note(side, `memory of a member ${when}`, ...memoryMegabytes(side.contender.members()).resident)
}

async function configMapsOf(side: Side, ends: AsyncDisposableStack): Promise<Objects> {
  const [port = 0] = await freePorts(1)
  const server = startApiServer(side, port)
  ends.defer(() => server.kill())
  const open = (): Objects => configMapsAt(`https://127.0.0.1:${port}`, CLIENT)
  await server.untilReady(async () => {
    using maps = open()
    await maps.create(-1)
  })
  return open()
}

function startApiServer({ folder, url, credentials }: Side, port: number): MemberProcess {
  const etcd = write(join(folder, 'etcd-client'), credentials)
  const own = write(join(folder, 'api-server'), SERVER)
  const signer = join(folder, 'signer')
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  writeFileSync(signer, privateKey.export({ type: 'sec1', format: 'pem' }))
  const command = [
    join(STOCK_PROGRAMS, 'kube-apiserver'),
    ...['--etcd-servers', url, '--etcd-cafile', etcd.ca],
    ...['--etcd-certfile', etcd.cert, '--etcd-keyfile', etcd.key],
    ...['--tls-cert-file', own.cert, '--tls-private-key-file', own.key, '--client-ca-file', own.ca],
    ...['--bind-address', '127.0.0.1', '--advertise-address', '127.0.0.1'],
    ...['--secure-port', `${port}`, '--endpoint-reconciler-type', 'none'],
    ...['--service-account-key-file', signer, '--service-account-signing-key-file', signer],
    ...['--service-account-issuer', 'bench', '--service-cluster-ip-range', '10.43.0.0/24'],
    '--enable-priority-and-fairness=false',
  ]
  return new MemberProcess(command, join(folder, 'api-server.log'))
}

/** Writes the credentials to files, and returns their paths. */
function write(folder: string, credentials: Credentials): Credentials {
  mkdirSync(folder)
  const put = (part: keyof Credentials): string => {
    writeFileSync(join(folder, part), credentials[part], { mode: 0o600 })
    return join(folder, part)
  }
  return { ca: put('ca'), cert: put('cert'), key: put('key') }
}
