/** Processes of a VM with a network: hosts, a gateway with a TAP interface, and a client. */
import { spawnSync } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { networkKernelArguments, preparePostgresGuest, prepareRedisGuest } from '@mycelium/images'
import { createLeaseServer } from '@mycelium/lease'
import { createBoottimeClock } from '@mycelium/ram'
import { type GuardedMachineInit, probeQemu } from '../../src/index.ts'
import { Child } from './child.ts'
import type { ClientCommand, ClientReport } from './client-protocol.ts'
import type { HostRole, NetworkHostConfig, NetworkHostEvent } from './host-protocol.ts'
import { prepareShellGuest, SHELL_PORT, SHELL_READY } from './shell-guest.ts'

const VM = 'tested'
const GUEST_ADDRESS = '10.77.0.2'
const GUEST_MAC = '52:54:00:77:00:02'
/** The services that a guest can run, each with its port, ready line and client program. */
const SERVICES = {
  redis: { port: 6_379, ready: 'Ready to accept connections', client: 'network-client' },
  postgres: { port: 5_432, ready: 'ready to accept connections', client: 'database-client' },
  shell: { port: SHELL_PORT, ready: SHELL_READY, client: 'file-client' },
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

/** Returns why no TAP interface can be opened in a network namespace, or '' if one can. */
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

/** Returns why a PostgreSQL guest cannot be built or reached here, or '' if it can. */
export function whyNoDatabase(): string {
  const folders = [...(process.env['PATH'] ?? '').split(':'), '/usr/sbin', '/sbin']
  const hasTool = folders.some((folder) => existsSync(join(folder, 'mkfs.ext4')))
  return hasTool ? whyNoTap() : 'no mkfs.ext4'
}

export class NetworkHost extends Child<NetworkHostEvent> {
  readonly id: string
  readonly #ready: string

  /** @param ready - part of the console line that shows that the guest's service is ready */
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

  /** Waits until the guest's service is ready. */
  async serves(): Promise<void> {
    const isReady = (line: string): boolean => line.includes(this.#ready)
    await this.until('service', (told) =>
      told.find((event) => event.type === 'printed' && event.lines.some(isReady)),
    )
  }

  /** Waits until exactly these hosts are in-sync standbys. */
  async protectedBy(...hosts: readonly NetworkHost[]): Promise<void> {
    const ids = hosts.map(({ id }) => id)
    this.process.send(ids)
    await this.until(`protection by ${ids.join()}`, (told) => {
      const { members = [] } = told.findLast((event) => event.type === 'in-sync') ?? {}
      const isSo = members.length === ids.length && ids.every((id) => members.includes(id))
      return isSo ? true : undefined
    })
  }

  /**
   * Migrates the guest.
   * @returns its downtime in milliseconds
   */
  async handOver(to: NetworkHost): Promise<number> {
    this.process.send(to.id)
    return (await to.first('moved')).stoodMs
  }

  /** Has each further checkpoint compared page by page, and waits until one has been. */
  async compareMemory(): Promise<void> {
    const before = this.told.length
    this.process.send({ isHashing: true })
    await this.until('comparison', (told) =>
      told.slice(before).find(({ type }) => type === 'compared'),
    )
  }

  /** Returns the hash of the disk at a snapshot, which the active host takes when it is asked. */
  async hashDisk(snapshot: string): Promise<string> {
    this.process.send({ snapshot })
    return await this.until(`hash of ${snapshot}`, (told) => {
      const found = told.find((event) => event.type === 'hashed' && event.snapshot === snapshot)
      return found?.type === 'hashed' ? found.sha256 : undefined
    })
  }

  /** Kills the host process and its QEMU at once, like a power failure. */
  async kill(): Promise<void> {
    const { pid } = await this.first('machine')
    process.kill(pid, 'SIGKILL')
    this.process.kill('SIGKILL')
  }
}

export class NetworkClient extends Child<ClientReport> {
  /** Waits for `count` more acknowledgements, and returns what happened since the last report. */
  async resume(count: number): Promise<ClientReport> {
    return await this.ask({ type: 'go on', count } satisfies ClientCommand)
  }

  /** Verifies all acknowledged data against the server. This must be the last command. */
  async readAll(): Promise<ClientReport> {
    return await this.ask({ type: 'read all' } satisfies ClientCommand)
  }
}

export interface NetworkKit extends AsyncDisposable {
  /** The guest's address. */
  readonly host: string
  /** The command prefix that enters the namespace from which the guest is reachable. */
  readonly prefix: readonly string[]
  /** Returns the directory in which a host keeps its copy of the guest's disk. */
  diskFolderOf(id: string): string
  /** @param isForgetful - disables input replay, as a baseline in which clients must retransmit */
  startHost(
    id: string,
    role: HostRole,
    isForgetful?: boolean,
    machine?: Partial<GuardedMachineInit>,
  ): NetworkHost
  /** @param argument - the requests in flight, or for PostgreSQL the number of earlier transfers */
  startClient(argument: number): NetworkClient
  /** Starts a program that can reach the guest, and passes it the guest's address and port. */
  startProgram<Told>(program: URL): Child<Told>
}

/** Creates the kit. Without intervals, checkpoints are taken as soon as they are worthwhile. */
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
  const { diskPath, ...machine } = await prepareMachine(service, leaseSocket, folder)
  const diskFolderOf = (id: string): string => join(folder, `disk-${id}`)
  const machineOf = (id: string): GuardedMachineInit => {
    if (diskPath === undefined) return machine
    const { size: sizeBytes } = statSync(diskPath)
    const disk = { folder: diskFolderOf(id), sizeBytes, imagePath: diskPath }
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
    // Its test compares memory, and counts every lost standby as a fault.
    ...(service === 'shell' && { verify: true, stallMs: 30_000 }),
    ...interval,
    ...(verifiedTier && { verifiedTier }),
  }
  return {
    host: GUEST_ADDRESS,
    prefix: enterOf(gateway),
    diskFolderOf,
    startHost: (self, role, isForgetful = false, changes = {}) => {
      const own = { ...machineOf(self), ...changes }
      const config = { ...common, self, role, isForgetful, machine: own }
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

/** Starts the service's client in the namespace of `beside`. */
export function startClient(
  beside: Child<unknown>,
  service: Service,
  argument: number,
): NetworkClient {
  const { port, client } = SERVICES[service]
  const address = [GUEST_ADDRESS, `${port}`, `${argument}`]
  return new NetworkClient('client', [...enterOf(beside), ...node(client), ...address])
}

/** Starts a program in the namespace of `beside`, with the guest's address and port. */
export function startProgram<Told>(
  beside: Child<unknown>,
  service: Service,
  program: URL,
): Child<Told> {
  const address = [GUEST_ADDRESS, `${SERVICES[service].port}`]
  return new Child<Told>('program', [...enterOf(beside), ...nodeAt(program), ...address])
}

/** Starts a program that runs the Redis guest unprotected, in its own namespace. */
export function startBare<Told>(program: URL): Child<Told> {
  const guest = [GUEST_ADDRESS, GUEST_MAC, SERVICES.redis.ready]
  return new Child<Told>('bare', [...UNSHARE, ...nodeAt(program), ...guest])
}

async function prepareMachine(
  service: Service,
  leaseSocket: string,
  folder: string,
): Promise<GuardedMachineInit & { readonly diskPath?: string }> {
  const prepare = {
    redis: prepareRedisGuest,
    postgres: preparePostgresGuest,
    shell: () => prepareShellGuest(folder),
  }
  const guest = await prepare[service]()
  const diskPath: unknown = 'diskPath' in guest ? guest.diskPath : undefined
  const network = networkKernelArguments({ address: `${GUEST_ADDRESS}/24` })
  return {
    qemu: await probeQemu(),
    accelerator: 'tcg',
    guest,
    kernelArguments: `${guest.kernelArguments} nokaslr ${network}`,
    memoryBytes: (service === 'shell' ? 128 : 256) * 2 ** 20,
    leaseSocket,
    networkCard: { mac: GUEST_MAC },
    ...(typeof diskPath === 'string' && { diskPath }),
  }
}
