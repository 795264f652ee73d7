/** Processes of a VM with a network: hosts, a gateway with a TAP interface, and a client. */
import { spawnSync } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { networkKernelArguments, preparePostgresGuest, prepareRedisGuest } from '@mycelium/images'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import { createLeaseServer } from '@mycelium/lease'
import { createBoottimeClock } from '@mycelium/ram'
import { type GuardedMachineInit, probeQemu } from '../../src/index.ts'
import { Child } from './child.ts'
import type { ClientCommand, ClientReport } from './client-protocol.ts'
import type { HostRole, NetworkHostConfig, NetworkHostEvent } from './host-protocol.ts'

const VM = 'tested'
const GUEST_ADDRESS = '10.77.0.2'
const GUEST_MAC = '52:54:00:77:00:02'
/** What a guest runs: the line by which it is ready, and its client. */
const SERVICES = {
  redis: { port: 6_379, ready: 'Ready to accept connections', client: 'network-client' },
  postgres: { port: 5_432, ready: 'ready to accept connections', client: 'database-client' },
} as const
export type Service = keyof typeof SERVICES
const UNSHARE = ['unshare', '--user', '--map-root-user', '--net']

const nodeAt = (program: URL): readonly string[] => [
  process.execPath,
  '--conditions=@mycelium/source',
  fileURLToPath(program),
]
const node = (program: string): readonly string[] =>
  nodeAt(new URL(`../programs/${program}.ts`, import.meta.url))

/** Why no TAP interface can be had in a network namespace; empty: it can. */
export function whyNoTap(): string {
  const program = `(await import('@mycelium/gateway')).openTap().close()`
  const [command = '', ...args] = UNSHARE
  const { status, stderr, error } = spawnSync(
    command,
    [
      ...args,
      process.execPath,
      '--conditions=@mycelium/source',
      '--input-type=module',
      '-e',
      program,
    ],
    { cwd: fileURLToPath(new URL('../..', import.meta.url)), encoding: 'utf8' },
  )
  if (status === 0) return ''
  const said = /^(?:\w*Error\b.*?: |unshare: )(.*)$/m.exec(stderr)?.[1]
  return said ?? error?.message ?? 'no TAP interface in a network namespace'
}

/** Why no guest with a PostgreSQL can be made, or reached, here; empty: it can. */
export function whyNoDatabase(): string {
  const folders = [...(process.env['PATH'] ?? '').split(':'), '/usr/sbin', '/sbin']
  const hasTool = folders.some((folder) => existsSync(join(folder, 'mkfs.ext4')))
  return hasTool ? whyNoTap() : 'no mkfs.ext4'
}

export class NetworkHost extends Child<NetworkHostEvent> {
  readonly id: string
  readonly #ready: string

  /** @param ready - part of the line by which its guest says that it serves */
  constructor(config: NetworkHostConfig, ready: string) {
    super(config.self, [...node('network-host'), JSON.stringify(config)])
    this.id = config.self
    this.#ready = ready
  }

  async first<Type extends NetworkHostEvent['type']>(type: Type) {
    return await this.until(type, (told) =>
      told.find((event): event is Extract<NetworkHostEvent, { type: Type }> => event.type === type),
    )
  }

  /** Its guest serves. */
  async serves(): Promise<void> {
    const isReady = (line: string): boolean => line.includes(this.#ready)
    await this.until('service', (told) =>
      told.find((event) => event.type === 'printed' && event.lines.some(isReady)),
    )
  }

  /** Waits until all of them hold its guest, and nobody else. */
  async protectedBy(...hosts: readonly NetworkHost[]): Promise<void> {
    const ids = hosts.map(({ id }) => id)
    this.process.send(ids)
    await this.until(`protection by ${ids.join()}`, (told) => {
      const { members = [] } = told.findLast((event) => event.type === 'in-sync') ?? {}
      const isSo = members.length === ids.length && ids.every((id) => members.includes(id))
      return isSo ? true : undefined
    })
  }

  /** @returns how long the guest ran nowhere */
  async handOver(to: NetworkHost): Promise<number> {
    this.process.send(to.id)
    return (await to.first('moved')).stoodMs
  }

  /** As a power failure: the process and its QEMU, at once. */
  async kill(): Promise<void> {
    const { pid } = await this.first('machine')
    process.kill(pid, 'SIGKILL')
    this.process.kill('SIGKILL')
  }
}

export class NetworkClient extends Child<ClientReport> {
  /** What it has seen since the last report, when `count` more keys are acknowledged. */
  async resume(count: number): Promise<ClientReport> {
    return await this.ask({ type: 'go on', count } satisfies ClientCommand)
  }

  /** Compares all that was acknowledged with what is there; the last thing that it does. */
  async readAll(): Promise<ClientReport> {
    return await this.ask({ type: 'read all' } satisfies ClientCommand)
  }
}

export interface NetworkKit extends AsyncDisposable {
  /** Address of the guest. */
  readonly host: string
  /** Runs a command where the guest is reached. */
  readonly prefix: readonly string[]
  /** @param isForgetful - for comparison: after a takeover clients have to send again */
  startHost(id: string, role: HostRole, isForgetful?: boolean): NetworkHost
  /** @param argument - requests under way at a time; of PostgreSQL, transfers made before */
  startClient(argument: number): NetworkClient
  /** A program where the guest is reached, with the guest's address and port. */
  startProgram<Told>(program: URL): Child<Told>
}

/** Without intervals, epochs come as soon as it pays. */
export async function makeNetworkKit(
  intervalMs: number | undefined,
  service: Service = 'redis',
  outputIntervalMs?: number,
  verifiedTier?: NetworkHostConfig['verifiedTier'],
): Promise<NetworkKit> {
  const stack = new AsyncDisposableStack()
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-network-'))
  stack.defer(() => rm(folder, { recursive: true, force: true }))
  const clock = createBoottimeClock()
  const leases = createLeaseServer({ clock }, { folder: join(folder, 'leases') })
  await leases.start()
  stack.use(leases)
  const { socketPath: leaseSocket } = leases
  const channelFolder = join(folder, 'channels')
  const { ready } = SERVICES[service]
  const { diskPath, ...machine } = await prepareMachine(service, leaseSocket)
  const machineOf = (id: string): GuardedMachineInit => {
    if (diskPath === undefined) return machine
    const { size: sizeBytes } = statSync(diskPath)
    const disk = { folder: join(folder, `disk-${id}`), sizeBytes, imagePath: diskPath }
    return { ...machine, disk }
  }
  const gateway = new Child<unknown>('gateway', [
    ...UNSHARE,
    ...node('network-gateway'),
    ...[channelFolder, VM, GUEST_MAC, GUEST_ADDRESS],
  ])
  stack.use(gateway)
  await gateway.until('start', ([ready]) => ready)
  const interval = {
    ...(intervalMs !== undefined && { intervalMs }),
    ...(outputIntervalMs !== undefined && { outputIntervalMs }),
  }
  const common = {
    vm: VM,
    leaseSocket,
    channelFolder,
    ...interval,
    ...(verifiedTier && { verifiedTier }),
  }
  return {
    host: GUEST_ADDRESS,
    prefix: enterOf(gateway),
    startHost: (self, role, isForgetful = false) => {
      const config = { ...common, self, role, isForgetful, machine: machineOf(self) }
      return stack.use(new NetworkHost(config, ready))
    },
    startClient: (argument) => stack.use(startClient(gateway, service, argument)),
    startProgram: <Told>(program: URL) => stack.use(startProgram<Told>(gateway, service, program)),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}

const enterOf = ({ process: { pid } }: Child<unknown>): readonly string[] => {
  return ['nsenter', '-t', `${pid}`, '-U', '-n', '--preserve-credentials']
}

/** In the namespace of `beside`. */
export function startClient(
  beside: Child<unknown>,
  service: Service,
  argument: number,
): NetworkClient {
  const { port, client } = SERVICES[service]
  const address = [GUEST_ADDRESS, `${port}`, `${argument}`]
  return new NetworkClient('client', [...enterOf(beside), ...node(client), ...address])
}

/** The same for another program, with the guest's address and port. */
export function startProgram<Told>(
  beside: Child<unknown>,
  service: Service,
  program: URL,
): Child<Told> {
  const address = [GUEST_ADDRESS, `${SERVICES[service].port}`]
  return new Child<Told>('program', [...enterOf(beside), ...nodeAt(program), ...address])
}

/** A program that runs the guest with Redis by itself, in a namespace of its own. */
export function startBare<Told>(program: URL): Child<Told> {
  const guest = [GUEST_ADDRESS, GUEST_MAC, SERVICES.redis.ready]
  return new Child<Told>('bare', [...UNSHARE, ...nodeAt(program), ...guest])
}

async function prepareMachine(
  service: Service,
  leaseSocket: string,
): Promise<GuardedMachineInit & { readonly diskPath?: string }> {
  const guest = await (service === 'redis' ? prepareRedisGuest() : preparePostgresGuest())
  const diskPath: unknown = 'diskPath' in guest ? guest.diskPath : undefined
  const network = networkKernelArguments({ address: `${GUEST_ADDRESS}/24` })
  return {
    qemu: await probeQemu(),
    accelerator: 'tcg',
    guest,
    kernelArguments: `${guest.kernelArguments} nokaslr ${network}`,
    memoryBytes: 256 * 2 ** 20,
    leaseSocket,
    networkCard: { mac: GUEST_MAC },
    ...(typeof diskPath === 'string' && { diskPath }),
  }
}
