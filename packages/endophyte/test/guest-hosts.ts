/** Hosts of one real guest in this process, each with its own leases and channels. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  guestKernelArguments,
  type GuestLoad,
  type GuestTick,
  parseGuestTick,
  prepareGuestImage,
} from '@mycelium/images'
import type { NodeId } from '@mycelium/interface'
import { createLeaseClient, createLeaseServer } from '@mycelium/lease'
import { createSystemRandom } from '@mycelium/identity'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { onTestFinished } from 'vitest'
import {
  createEndophyteHost,
  type EndophyteEvents,
  type EndophyteHost,
  type EndophyteHostDeps,
  probeQemu,
  type QemuProbe,
  type VmConfig,
} from '../src/index.ts'
import { delayChannels } from './delayed-channels.ts'
import { clock } from './process-kit.ts'

export const MEBIBYTE: number = 2 ** 20

export interface GuestHost {
  readonly id: NodeId
  readonly host: EndophyteHost
  /** The latest payload of each event. */
  readonly told: { [Name in keyof EndophyteEvents]?: EndophyteEvents[Name] }
}

export interface GuestHostsInit {
  readonly ids: readonly string[]
  readonly load?: GuestLoad
  readonly config?: Partial<VmConfig>
  /**
   * Returns the QEMU of each host.
   * @default the installed one
   */
  readonly qemuOf?: (id: string) => QemuProbe
  /** Awaited before each replication message. */
  readonly delay?: (bytes: number) => Promise<void> | undefined
  /** Returns what each host's machine has in place of the usual guest. */
  readonly machineOf?: (id: string) => Partial<EndophyteHostDeps['machine']>
  /** Extra QEMU device arguments, by host. */
  readonly devices?: Readonly<Record<string, readonly string[]>>
}

/** Creates the hosts, and stops them when the test ends. */
export async function makeGuestHosts(init: GuestHostsInit): Promise<readonly GuestHost[]> {
  const { ids, load, config, delay = () => undefined, qemuOf = () => qemu, devices = {} } = init
  const folder = await mkdtemp(join(tmpdir(), 'guest-hosts-'))
  const cleanup = new AsyncDisposableStack()
  onTestFinished(() => cleanup.disposeAsync())
  cleanup.defer(() => rm(folder, { recursive: true }))
  const server = cleanup.use(createLeaseServer({ clock }, { folder: join(folder, 'leases') }))
  await server.start()
  const { socketPath } = server
  const qemu = await probeQemu()
  const machine = {
    qemu,
    accelerator: 'tcg',
    guest: await prepareGuestImage(),
    kernelArguments: guestKernelArguments(qemu.architecture, load),
    memoryBytes: 128 * MEBIBYTE,
    leaseSocket: socketPath,
  } as const
  const deps = { clock, random: createSystemRandom() }
  const hosts = (ids as readonly NodeId[]).map(async (self) => {
    const unix = cleanup.use(createUnixChannels(deps, { local: self, folder: join(folder, 'c') }))
    await unix.start()
    const channels = delayChannels(unix, delay)
    const leases = cleanup.use(createLeaseClient({ clock }, { self, socketPath }))
    const own = { ...machine, qemu: qemuOf(self), deviceArguments: devices[self] ?? [] }
    Object.defineProperties(own, Object.getOwnPropertyDescriptors(init.machineOf?.(self) ?? {}))
    const host = cleanup.use(
      createEndophyteHost(
        { clock, channels, leases, machine: own },
        { vm: 'guest', self, peers: [], ttlMs: 2_000, verify: true, ...config },
      ),
    )
    const told: GuestHost['told'] = {}
    const names = [
      'machine',
      'in-sync',
      'pacing',
      'console',
      'output',
      'takeover',
      'moved',
    ] as const
    for (const name of names) {
      host.addEventListener(name, ({ detail }) => Object.assign(told, { [name]: detail }))
    }
    return { id: self, host, told }
  })
  return await Promise.all(hosts)
}

/** Returns the guest's last tick, if its last line is complete. */
export function tickOf({ told }: GuestHost): GuestTick | undefined {
  return parseGuestTick(told.console?.lines.at(-1) ?? '')
}
