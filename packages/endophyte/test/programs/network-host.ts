/** One host of a VM with a network card, as a process that reports its events and can be killed. */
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

const config = JSON.parse(process.argv[2] ?? '') as NetworkHostConfig
const tell = (event: NetworkHostEvent): void => {
  if (process.connected) process.send?.(event)
}
const clock = createBoottimeClock()
const self = config.self as NodeId
const leases = createLeaseClient({ clock }, { self, socketPath: config.leaseSocket })
const channels = createUnixChannels(
  { clock, random: createSystemRandom() },
  { local: self, folder: config.channelFolder, keepAliveMs: 200, silenceMs: 1_000, graceMs: 1_000 },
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
    ...{ vm, self, peers: [], ttlMs: TTL_MS },
    ...(intervalMs !== undefined && { intervalMs }),
    ...(outputIntervalMs !== undefined && { outputIntervalMs }),
    ...(verifiedTier && { tier: verifiedTier }),
  },
)
host.setHashing(verifiedTier !== undefined)
host.addEventListener('epoch', ({ detail: { mismatchPages } }) => {
  if (mismatchPages !== undefined) tell({ type: 'compared', mismatchPages })
})
host.addEventListener('status', ({ detail }) => tell({ type: 'said', text: detail.text }))
host.addEventListener('console', ({ detail }) => tell({ type: 'printed', lines: detail.lines }))
host.addEventListener('machine', ({ detail }) => tell({ type: 'machine', pid: detail.pid }))
host.addEventListener('in-sync', ({ detail }) => tell({ type: 'in-sync', members: detail.members }))
host.addEventListener('takeover', ({ detail: { missedAt, grantedAt, loadedAt } }) => {
  tell({ type: 'takeover', missedAt, grantedAt, loadedAt, at: clock.now() })
})
host.addEventListener('moved', ({ detail }) =>
  tell({ type: 'moved', stoodMs: detail.blackoutMs ?? NaN }),
)
void host.ended.then((reason) => tell({ type: 'ended', text: reason?.message ?? 'stopped' }))
process.on('message', (command: NetworkHostCommand) => {
  if (typeof command === 'string') void host.handOver(command as NodeId)
  else host.setPeers(command as NodeId[])
})
process.on('disconnect', () => process.exit())
if (config.role === 'standby') await host.startStandby()
else await host.startActive({ fromDisk: config.role === 'survivor' })
tell({ type: 'ready' })
