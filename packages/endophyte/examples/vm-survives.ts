/** A Linux guest whose QEMU is killed, and which runs on elsewhere. Both hosts in one process. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  createEndophyteHost,
  type EndophyteEvents,
  type EndophyteHost,
  probeQemu,
} from '@mycelium/endophyte'
import { guestKernelArguments, prepareGuestImage } from '@mycelium/images'
import type { NodeId } from '@mycelium/interface'
import { createLeaseClient, createLeaseServer } from '@mycelium/lease'
import { createBoottimeClock } from '@mycelium/ram'
import { createUnixChannels } from '@mycelium/rhizomorph'

const clock = createBoottimeClock()
const folder = await mkdtemp(join(tmpdir(), 'vm-')) // mode 0700
const server = createLeaseServer({ clock }, { folder: join(folder, 'leases') })
await server.start()
const qemu = await probeQemu()
const machine = {
  qemu,
  accelerator: 'tcg', // or 'kvm', if `probeAccelerator` says so
  guest: await prepareGuestImage(),
  kernelArguments: guestKernelArguments(qemu.architecture, { memoryMebibytes: 8 }),
  memoryBytes: 96 * 2 ** 20,
  leaseSocket: server.socketPath,
} as const
const started: { stop(): Promise<void> }[] = [server]

async function makeHost(name: string, ...peers: string[]): Promise<EndophyteHost> {
  const self = name as NodeId
  const channels = createUnixChannels({}, { local: self, folder: join(folder, 'channels') })
  const leases = createLeaseClient({ clock }, { self, socketPath: server.socketPath })
  await channels.start()
  const config = { vm: 'demo', self, peers: peers as NodeId[], intervalMs: 50, ttlMs: 2_000 }
  const host = createEndophyteHost({ clock, channels, leases, machine }, config)
  started.push(leases, channels, host)
  return host
}

function next(host: EndophyteHost, event: keyof EndophyteEvents): Promise<unknown> {
  return new Promise((resolve) => host.addEventListener(event, resolve, { once: true }))
}

const active = await makeHost('first', 'second')
const standby = await makeHost('second')
let pid = 0
active.addEventListener('machine', ({ detail }) => (pid = detail.pid))
active.addEventListener('output', ({ detail }) => console.log('first: ', detail.lines.at(-1)))
standby.addEventListener('output', ({ detail }) => console.log('second:', detail.lines.at(-1)))

await standby.startStandby()
const isProtected = next(active, 'in-sync')
await active.startActive()
await isProtected
await next(active, 'output')
process.kill(pid, 'SIGKILL') // the guest's QEMU
await next(standby, 'output')
for (const one of started.reverse()) await one.stop()
await rm(folder, { recursive: true })
