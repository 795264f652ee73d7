/** One host of a VM with a network card, as a process that reports its events and can be killed. */
import { createHash } from 'node:crypto'
import { createSystemRandom } from '@mycelium/identity'
import { createVmPort } from '@mycelium/gateway'
import type { NodeId } from '@mycelium/interface'
import { createLeaseClient } from '@mycelium/lease'
import { createBoottimeClock } from '@mycelium/ram'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { createEndophyteHost } from '../../src/index.ts'
import type {
  NetworkHostCommand,
  NetworkHostConfig,
  NetworkHostEvent,
} from '../network/host-protocol.ts'

/** The time after a takeover in which replayed frames arrive. Clients send nothing new in it. */
const REPETITION_MS = 30

/**
 * The lease duration. It matters only if the machine stalls, since guards release on QEMU's exit.
 */
const TTL_MS = 5_000
const READ_BYTES: number = 2 ** 20

const config = JSON.parse(process.argv[2] ?? '') as NetworkHostConfig
const tell = (event: NetworkHostEvent): void => {
  if (process.connected) process.send?.(event)
}
const clock = createBoottimeClock()
const self = config.self as NodeId
const leases = createLeaseClient({ clock }, { self, socketPath: config.leaseSocket })
const silenceMs = config.stallMs ?? 1_000
const channels = createUnixChannels(
  { clock, random: createSystemRandom() },
  { local: self, folder: config.channelFolder, keepAliveMs: 200, silenceMs, graceMs: 1_000 },
)
await channels.start()
const port = createVmPort({ channels, clock }, { vm: config.vm, gateways: ['gateway' as NodeId] })
if (config.isForgetful) {
  const receive = port.receive.bind(port)
  port.receive = (deliver) => {
    const from = clock.now() + REPETITION_MS
    receive((frames) => {
      if (clock.now() > from) deliver(frames)
    })
  }
}
const { vm, intervalMs, outputIntervalMs, machine, verifiedTier } = config
const host = createEndophyteHost(
  { leases, channels, clock, port, machine },
  {
    ...{ vm, self, peers: [], ttlMs: config.stallMs ?? TTL_MS, verify: config.verify === true },
    ...(intervalMs !== undefined && { intervalMs }),
    ...(outputIntervalMs !== undefined && { outputIntervalMs }),
    ...(verifiedTier && { tier: verifiedTier }),
  },
)
host.setHashing(verifiedTier !== undefined)
for (const name of ['epoch', 'applied'] as const) {
  host.addEventListener(name, ({ detail: { mismatchPages } }) => {
    if (mismatchPages !== undefined) tell({ type: 'compared', mismatchPages })
  })
}
host.addEventListener('status', ({ detail }) => tell({ type: 'said', text: detail.text }))
host.addEventListener('console', ({ detail }) => tell({ type: 'printed', lines: detail.lines }))
host.addEventListener('machine', ({ detail }) => tell({ type: 'machine', pid: detail.pid }))
host.addEventListener('in-sync', ({ detail }) => tell({ type: 'in-sync', members: detail.members }))
host.addEventListener('takeover', ({ detail: { epoch: _, fencing: __, ...figures } }) => {
  tell({ type: 'takeover', ...figures, at: clock.now() })
})
host.addEventListener('backup', ({ detail }) => tell({ type: 'standby', ...detail }))
host.addEventListener('moved', ({ detail }) =>
  tell({ type: 'moved', stoodMs: detail.blackoutMs ?? NaN }),
)
void host.ended.then((reason) => tell({ type: 'ended', text: reason?.message ?? 'stopped' }))

async function hashSnapshot(snapshot: string): Promise<void> {
  if (host.stats()) await host.snapshots()?.takeSnapshot(snapshot)
  while (!host.snapshots()?.snapshots.some(({ name }) => name === snapshot)) {
    await new Promise((resolve) => host.addEventListener('applied', resolve, { once: true }))
  }
  const volume = host.snapshots()?.openSnapshot(snapshot)
  const bytes = Buffer.alloc(volume?.sizeBytes ?? 0)
  for (let at = 0; at < bytes.length; at += READ_BYTES) {
    await volume?.read(at, bytes.subarray(at, at + READ_BYTES))
  }
  await host.snapshots()?.removeSnapshot(snapshot)
  tell({ type: 'hashed', snapshot, sha256: createHash('sha256').update(bytes).digest('hex') })
}

process.on('message', (command: NetworkHostCommand) => {
  if (typeof command === 'string') void host.handOver(command as NodeId)
  else if ('isHashing' in command) host.setHashing(command.isHashing)
  else if ('snapshot' in command) void hashSnapshot(command.snapshot)
  else host.setPeers(command as NodeId[])
})
process.on('disconnect', () => process.exit())
if (config.role === 'standby') await host.startStandby()
else await host.startActive({ fromDisk: config.role === 'survivor' })
tell({ type: 'ready' })
