/** The process at one end of the link: a host of the writer, or an end of the plain stream. */
import { setTimeout as delay } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import type { NodeId } from '@mycelium/interface'
import { createLeaseClient } from '@mycelium/lease'
import { createBoottimeClock, createRegion } from '@mycelium/ram'
import { createTlsChannels, type NodeCertificate, type TlsPeer } from '@mycelium/rhizomorph'
import { serveProcedures } from '@mycelium/test-support/namespace-process'
import { VmHost } from '../../src/host.ts'
import type { DiskInit } from '../../src/index.ts'
import { ClientPort } from './client-port.ts'
import { measurePlain, servePlain } from './plain-stream.ts'
import { type Sample, takeSample } from './sample.ts'
import { type Load, WriterMachine } from './writer-machine.ts'

/** The times of the channels between the host processes of a node. */
const PEER_TIMES = { keepAliveMs: 100, silenceMs: 1_000, graceMs: 1_000 } as const
const TTL_MS = 10_000
/** The time in which a protected guest is idle before its load begins. */
const IDLE_MS = 1_000

export interface HostInit {
  readonly self: NodeId
  readonly address: string
  readonly keys: NodeCertificate
  readonly peer: TlsPeer
  readonly leaseSocket: string
  readonly memoryBytes: number
  readonly disk: DiskInit
  /** The compiled writer, which only the active host has. */
  readonly program?: string
  /** If true, each checkpoint and each change of the pacing is printed. */
  readonly isTraced: boolean
}

// A host process of a node collects its garbage this rarely while it is busy.
setFlagsFromString('--heap-growing-percent=200')

const port = new ClientPort()
let host: VmHost | undefined
let machine: WriterMachine | undefined

function trace(traced: VmHost): void {
  const rounded = (_: string, value: unknown): unknown =>
    typeof value === 'number' ? Number(value.toFixed(2)) : value
  for (const name of ['epoch', 'pacing'] as const) {
    traced.addEventListener(name, ({ detail }) => console.error(JSON.stringify(detail, rounded)))
  }
}

function whenProtected(active: VmHost, isProtected: boolean): Promise<void> {
  return new Promise((resolve) => {
    active.addEventListener('in-sync', ({ detail }) => {
      if (detail.members.length > 0 === isProtected) resolve()
    })
  })
}

/** Starts a host, and returns the port of its channels. An active host waits for its standby. */
async function start(init: HostInit): Promise<number> {
  const { self, keys, peer, memoryBytes, disk, program } = init
  const clock = createBoottimeClock()
  const listen = { host: init.address, port: 0 }
  const channels = createTlsChannels(
    { clock },
    {
      certificate: keys.certificate,
      privateKey: keys.privateKey,
      local: self,
      peers: [peer],
      listen,
      ...PEER_TIMES,
    },
  )
  await channels.start()
  const leases = createLeaseClient({ clock }, { self, socketPath: init.leaseSocket })
  const config = { vm: 'writer', self, peers: [peer.node], ttlMs: TTL_MS, outlastsLease: true }
  host = new VmHost({ clock, channels, leases, port }, config, (role, given) => {
    const region = given ?? createRegion({ bytes: memoryBytes, name: 'bench-writer' })
    if (role === 'try') return new WriterMachine({ region })
    return (machine = new WriterMachine({ region, disk, ...(program && { program }) }))
  })
  if (init.isTraced) {
    host.addEventListener('status', ({ detail }) => console.error(`${self}: ${detail.text}`))
    trace(host)
  }
  if (program === undefined) await host.startStandby()
  else await Promise.all([whenProtected(host, true), host.startActive({ isNew: true })])
  return channels.address?.port ?? 0
}

async function measure(load: Load, seconds: number): Promise<Sample> {
  const [active, writer] = [host, machine]
  if (active === undefined || writer === undefined) throw new Error('no host was started')
  const lost = Promise.race([
    active.ended.then((reason) => `the guest has ended: ${reason?.message}`),
    whenProtected(active, false).then(() => 'the standby was dropped'),
  ])
  await delay(IDLE_MS)
  writer.setLoad(load)
  const source = { exchanges: port.exchanges, writtenBytes: () => writer.writtenBytes }
  const sample = await Promise.race([takeSample(source, seconds), lost])
  if (typeof sample === 'string') throw new Error(sample)
  return sample
}

async function stop(): Promise<void> {
  await host?.stop()
}

const procedures = { start, measure, stop, servePlain, measurePlain } as const
export type HostProcedures = typeof procedures
serveProcedures(procedures)
