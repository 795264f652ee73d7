import { createEndophyteHost, type EndophyteHost } from '@mycelium/endophyte'
import { messageOf } from '@mycelium/interface/errors'
import { createLeaseClient, type LeaseClient } from '@mycelium/lease'
import { createBoottimeClock } from '@mycelium/ram'
import { createSystemRandom } from '@mycelium/identity'
import { createUnixChannels, type UnixChannels } from '@mycelium/rhizomorph'
import {
  HOST_EVENT_NAMES,
  type HostCommand,
  type HostConfig,
  type HostEvent,
} from './host-protocol.ts'

/**
 * A standby is dropped after two silent seconds, during which output waits. A stall of less than
 * one second is tolerated.
 */
const CHANNEL_TIMES = { keepAliveMs: 200, silenceMs: 1_000, graceMs: 1_000 } as const

/**
 * Runs one VM host under its parent's control, until it is told to stop, the VM ends, or the parent
 * is gone. The guard ensures that no guest outlives it.
 */
export async function runHost(signal: AbortSignal): Promise<number> {
  if (process.send === undefined)
    throw new TypeError('internal host needs a parent that commands it')
  const tell = (event: HostEvent): void => {
    // Send errors are ignored, since `disconnect` reports a parent that is gone.
    if (process.connected) process.send?.(event, undefined, {}, () => {})
  }
  const ended = Promise.withResolvers<void>()
  let parts: HostParts | undefined
  const fail = (error: unknown): void => {
    const text = messageOf(error)
    const { code } = error as { code?: string }
    tell({ type: 'ended', text, ...(code !== undefined && { code }) })
    ended.resolve()
  }
  const command = (message: HostCommand): void => {
    switch (message.type) {
      case 'configure':
        try {
          parts = makeHost(message.config, tell)
          void serve(parts, message.config, tell).then(ended.resolve, fail)
        } catch (error) {
          fail(error)
        }
        break
      case 'peers':
        parts?.host.setPeers(message.peers)
        break
      case 'hashing':
        parts?.host.setHashing(message.isOn)
        break
      case 'stop':
        ended.resolve()
        break
    }
  }
  process.on('message', command)
  process.once('disconnect', () => {
    ended.resolve()
  })
  signal.addEventListener('abort', () => {
    ended.resolve()
  })
  await ended.promise
  // Stop every part even if one fails, since an open socket would keep this process alive.
  try {
    await parts?.host.stop()
  } finally {
    await Promise.allSettled([parts?.leases.stop(), parts?.channels.stop()])
  }
  return 0
}

interface HostParts {
  readonly host: EndophyteHost
  readonly leases: LeaseClient
  readonly channels: UnixChannels
}

/** Starts the role, and resolves when the VM no longer runs or waits here. */
async function serve(
  { host, channels }: HostParts,
  { role }: HostConfig,
  tell: (event: HostEvent) => void,
): Promise<void> {
  await channels.start()
  await (role === 'active' ? host.startActive() : host.startStandby())
  tell({ type: 'ready' })
  const reason = await host.ended
  const { code } = (reason ?? {}) as { code?: string }
  tell({
    type: 'ended',
    ...(reason && { text: reason.message }),
    ...(code !== undefined && { code }),
  })
}

function makeHost(config: HostConfig, tell: (event: HostEvent) => void): HostParts {
  const clock = createBoottimeClock()
  const { self, channelFolder, leaseSocket } = config
  const { qemu, accelerator, guest, memoryBytes, kernelArguments, deviceArguments } = config
  const leases = createLeaseClient({ clock }, { self, socketPath: leaseSocket })
  const channels = createUnixChannels(
    { clock, random: createSystemRandom() },
    { local: self, folder: channelFolder, ...CHANNEL_TIMES },
  )
  const host = createEndophyteHost(
    {
      leases,
      channels,
      clock,
      machine: {
        qemu,
        accelerator,
        guest,
        memoryBytes,
        vcpus: config.vcpus ?? 1,
        kernelArguments,
        leaseSocket,
        ...(deviceArguments && { deviceArguments }),
      },
    },
    { ...config, peers: [], verify: true },
  )
  for (const name of HOST_EVENT_NAMES) {
    host.addEventListener(name, ({ detail }) => {
      tell({ type: 'event', name, detail, at: clock.now() } as HostEvent)
    })
  }
  return { host, leases, channels }
}
