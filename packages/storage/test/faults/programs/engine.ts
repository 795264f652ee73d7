/** A machine's engine, over TLS. It executes the rig's commands and answers each. */
import { hash } from 'node:crypto'
import { once } from 'node:events'
import type { FencingLease, NodeId } from '@mycelium/interface'
import { createLeaseClient } from '@mycelium/lease'
import { createTlsChannels, type TlsChannelsInit } from '@mycelium/rhizomorph'
import { openFileVolume } from '@mycelium/volume'
import {
  createEmbeddedEngine,
  type EmbeddedEngineInit,
  type ReplicatedVolume,
  type VolumeAttachment,
  type VolumeSnapshot,
  type VolumeSpec,
} from '../../../src/index.ts'

export interface EngineSetup {
  readonly engine: EmbeddedEngineInit
  readonly channels: TlsChannelsInit
  readonly socketPath: string
  readonly ignoresFlush: boolean
}

export interface Orders {
  create(id: string, spec: VolumeSpec, on: readonly NodeId[]): Promise<void>
  remove(id: string): Promise<void>
  /** @returns the URI */
  attach(id: string, ttlMs: number): Promise<string>
  detach(): Promise<void>
  moveTo(nodes: readonly NodeId[]): Promise<void>
  scrub(): ReturnType<ReplicatedVolume['scrub']>
  takeSnapshot(snapshot: string): Promise<VolumeSnapshot>
  /** @returns the hash of the snapshot's content on each node that has it */
  hashSnapshot(id: string, snapshot: VolumeSnapshot): Promise<Record<string, string>>
  listSnapshots(id: string): Promise<string[]>
  rollBack(snapshot: VolumeSnapshot): Promise<void>
  look(): Promise<{ waitsFor: string | undefined; dataPath: string; nativeRequests: number }>
}

const openWithoutFlush: typeof openFileVolume = async (...args) =>
  Object.assign(await openFileVolume(...args), { flush: () => Promise.resolve() })

const [setup] = (await once(process, 'message')) as [EngineSetup]
const channels = createTlsChannels({}, setup.channels)
const leases = createLeaseClient({}, { self: setup.engine.self, socketPath: setup.socketPath })
const logger = { log: (...line: unknown[]) => console.error(JSON.stringify(line)) }
const engine = createEmbeddedEngine(
  { channels, leases, logger, ...(setup.ignoresFlush && { openBlocks: openWithoutFlush }) },
  setup.engine,
)
await Promise.all([channels.start(), leases.ready(), engine.start()])

let writer: FencingLease
let attachment: VolumeAttachment<ReplicatedVolume>
let reason: string | undefined
engine.addEventListener('waiting', ({ detail }) => {
  reason = detail.reason
  logger.log('waiting', reason)
})
engine.addEventListener('record', ({ detail }) =>
  logger.log(...detail.record.copies.map(({ state }) => state)),
)

const orders: Orders = {
  create: (id, spec, on) => engine.create(id, spec, on),
  remove: (id) => engine.remove(id),
  async attach(id, ttlMs) {
    reason = undefined
    writer = await engine.acquire(id, { ttlMs })
    attachment = await engine.attach(id, writer)
    return attachment.uri
  },
  async detach() {
    await attachment[Symbol.asyncDispose]()
    if (!writer.lost.aborted) await writer.release()
  },
  moveTo: (nodes) => attachment.volume.moveTo(nodes),
  scrub: () => attachment.volume.scrub(),
  takeSnapshot: (snapshot) => attachment.volume.takeSnapshot(snapshot),
  async hashSnapshot(id, snapshot) {
    const hashes: Record<string, string> = {}
    for (const [node, ids] of await engine.snapshots.list(id)) {
      if (!ids.includes(snapshot.id)) continue
      await using disk = await engine.snapshots.open(id, snapshot, { on: [node] })
      const content = new Uint8Array(snapshot.sizeBytes)
      await disk.read(0, content)
      hashes[node] = hash('sha256', content)
    }
    return hashes
  },
  rollBack: (snapshot) => attachment.volume.rollBack(snapshot),
  listSnapshots: async (id) => [...(await engine.snapshots.list(id)).values()].flat(),
  look: () =>
    Promise.resolve({
      waitsFor: reason,
      dataPath: engine.dataPath.kind,
      nativeRequests: engine.nativeRequests,
    }),
}

// A failed command ends the process, and so the trial.
process.on('message', ([name, ...args]: [keyof Orders, ...unknown[]]) => {
  const done = (orders[name] as (...args: unknown[]) => Promise<unknown>)(...args)
  void done.then((result) => process.send?.({ result }))
})
process.send?.({})
