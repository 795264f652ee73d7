/**
 * The etcd API beside etcd: 3 members each, durable, and TLS with client certificates to a member
 * that does not lead. First the transactions that Kubernetes makes, directly; then config maps
 * through an unchanged kube-apiserver. Between its members etcd speaks plain text, and we TLS.
 */
import { execFileSync } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { clientOf } from '@mycelium/component'
import { certifyClient, certifyServer, createAuthority, type Credentials } from '@mycelium/etcd'
import { ETCD_COMMANDS } from '@mycelium/etcd/component'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import { freePorts, MemberProcess } from '../../../scripts/member-process.ts'
import { median, spread } from '../../../scripts/statistics.ts'
import { STOCK_PROGRAMS } from '../../../scripts/stock-programs.ts'
import { root } from '../../../scripts/system.ts'
import { configMapsAt, keysAt, load, type Objects } from './kubernetes/objects.ts'
import type { Contender } from './primary/contender.ts'
import { findEtcd } from './primary/etcd-program.ts'
import { createEtcdContender } from './primary/etcd.ts'
import { createMyceliumContender } from './primary/mycelium.ts'
import { memoryMegabytes } from './primary/process-figures.ts'

const BLOCKS = 3
const KEYS = 4_000
const CONFIG_MAPS = 800

const AUTHORITY = createAuthority()
const SERVER = certifyServer(AUTHORITY, ['127.0.0.1'])
const CLIENT = certifyClient(AUTHORITY, 'bench')

/** @param ports - where its members are to serve with TLS */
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

export async function bench(): Promise<readonly object[]> {
  execFileSync(process.execPath, [join(root, 'scripts/stock-programs.ts')], { stdio: [0, 2, 2] })
  const peerName = findEtcd().name
  const [ours, peers]: [Map<string, number>[], Map<string, number>[]] = [[], []]
  for (let block = 1; block <= BLOCKS; block++) {
    console.error(`block ${block} of ${BLOCKS}`)
    ours.push(await measure(startOurs))
    peers.push(await measure(startEtcd))
  }
  return [...(ours[0]?.keys() ?? [])].map((name) => {
    const of = (blocks: typeof ours): number[] => blocks.map((block) => block.get(name) ?? NaN)
    return {
      ...{ name, unit: name.startsWith('memory') ? 'MB' : 'per s', samples: BLOCKS },
      ...{ ours: median(of(ours)), oursSpread: spread(of(ours)) },
      ...{ peerName, peer: median(of(peers)) },
    }
  })
}

async function measure(start: Start): Promise<Map<string, number>> {
  await using ends = new AsyncDisposableStack()
  const folder = mkdtempSync(join(tmpdir(), 'mycelium-bench-'))
  ends.defer(() => rmSync(folder, { recursive: true }))
  const [apiPort, ...ports] = await freePorts(4)
  const { contender, admit } = await start(folder, ports)
  ends.defer(() => contender.stop())
  await contender.start()
  const credentials = await admit()
  const leader = await contender.leader()
  const url = `https://127.0.0.1:${ports[contender.members().findIndex((one) => one !== leader)]}`
  const figures = new Map<string, number>()
  const weigh = (when: string): void => {
    figures.set(`memory of a member ${when}`, median(memoryMegabytes(contender.members()).resident))
  }
  const run = async (how: string, open: () => Objects, count: number): Promise<void> => {
    using objects = open()
    await load(objects, count / 2) // code is compiled, and files are grown
    for (const [what, rate] of Object.entries(await load(objects, count))) {
      figures.set(`${what}, ${how}`, rate)
    }
  }
  weigh('at its start')
  await run('directly', () => keysAt(url, credentials), KEYS)
  const server = startApiServer(folder, { url, credentials, port: apiPort ?? 0 })
  ends.defer(() => server.kill())
  const openMaps = (): Objects => configMapsAt(`https://127.0.0.1:${apiPort}`, CLIENT)
  await server.untilReady(async () => {
    using maps = openMaps()
    await maps.create(-1)
  })
  await run('through kube-apiserver', openMaps, CONFIG_MAPS)
  weigh('after all')
  return figures
}

function startApiServer(
  folder: string,
  { url, credentials, port }: { url: string; credentials: Credentials; port: number },
): MemberProcess {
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

/** @returns the paths */
function write(folder: string, credentials: Credentials): Credentials {
  mkdirSync(folder)
  const put = (part: keyof Credentials): string => {
    writeFileSync(join(folder, part), credentials[part], { mode: 0o600 })
    return join(folder, part)
  }
  return { ca: put('ca'), cert: put('cert'), key: put('key') }
}
