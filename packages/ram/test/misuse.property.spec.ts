/** Calls every public entry with wrong types, twice, and after closing. */
import type { NodeId } from '@mycelium/interface'
import { ABORTABLE, checkMisuse } from '@mycelium/test-support/misuse'
import { it } from 'vitest'
import * as ram from '../src/index.ts'
import {
  bringInSync,
  channelPair,
  connect,
  makeStandby,
  PAGE,
  startPrimary,
} from './kit/cluster.ts'
import { Members } from './kit/members.ts'

const BYTES = 16 * PAGE

const closable = (one: Disposable): object => Object.assign(one, { close: one[Symbol.dispose] })

it('the exports', async () => {
  await using members = new Members()
  const { cluster } = await members.start('a')
  using region = ram.createRegion({ bytes: BYTES })
  region.buffer.fill(7)
  const clock = ram.createBoottimeClock()
  const channel = channelPair('b').opener
  const curve = {
    type: 'custom',
    points: [
      [0, 0],
      [1, 1],
    ],
  }
  const throttle = { threshold: 0.5, max: 0.9, curve }
  const version = { name: { fencing: 1n, counter: 1 }, root: 0n }
  const base = { version, hashes: new Uint8Array(8), backups: ['b'] }
  const standby = [{ region }, { name: 'n', onApplied() {}, isUsable: () => true, mayBlock: true }]
  let names = 0
  const replicating = { cluster, bytes: BYTES, standbysMin: 1, ttlMs: 60_000, whenLost: 'fail' }
  await checkMisuse({
    target: ram,
    calls: {
      replicate: { args: () => [{ ...replicating, name: `name-${names++}` }] },
      createRegion: [{ bytes: BYTES, name: 'name' }],
      adoptRegion: [{ fd: region.fd, bytes: BYTES, writable: true }],
      createPrimary: {
        args: [
          { region, clock },
          {
            name: 'n',
            fencing: 2n,
            tier: 'hash',
            writer: { pid: process.pid, method: 'shim', usesKvm: false },
            compression: 'lz4',
            copiedPart: 0.5,
            mayBlock: true,
            base,
          },
        ],
      },
      createStandby: standby,
      createBackup: standby,
      createPacker: {
        args: [{ channel, region, clock }],
        accepts: ['0.unknownOption'],
        end: (packer: ram.Packer) => packer[Symbol.dispose](),
      },
      createUnpacker: {
        args: [{ channel, region, readDisk: async () => {}, diskBytes: PAGE }],
        accepts: ['0.unknownOption', '0.channel'],
        end: (unpacker: ram.Unpacker) => unpacker[Symbol.dispose](),
      },
      createPacer: [{ bufferBytes: 1, throttle, emergencyPause: true, outputCommit: 'strict' }],
      throttleIntensity: [0.7, throttle],
      digestBlocks: [new Uint8Array(PAGE)],
      formatName: { args: [version.name], accepts: [''] },
      createBoottimeClock: [],
      shimPath: [],
      trimMalloc: [],
      reapInheritedChildren: [],
    },
    stored: () => Buffer.from(region.buffer).toString('latin1'),
  })
})

it('a region', async () => {
  await checkMisuse({ target: ram.createRegion({ bytes: BYTES }), calls: { hashPages: [] } })
})

it('a primary', async () => {
  await using side = await startPrimary(BYTES)
  await using other = makeStandby('b', BYTES)
  side.region.buffer.fill(7)
  await connect(side, other)
  await bringInSync(side)
  const bytes = new Uint8Array(1)
  let count = 0
  await checkMisuse({
    target: side.primary,
    calls: {
      start: [ABORTABLE],
      checkpoint: [{ ...ABORTABLE, attachment: { full: bytes, difference: bytes } }],
      beginEpoch: { args: [ABORTABLE], end: (epoch: ram.EpochCapture) => epoch.abandon() },
      attach: { args: () => [channelPair(`other-${count++}`).opener] },
      detach: { args: ['nobody' as NodeId], worksClosed: true },
      setCompression: ['lz4'],
      precopy: [],
      stage: { args: [], worksClosed: true },
      encodeAhead: { args: [], worksClosed: true },
      countDirty: [],
      lastCheckpoint: [],
      standbys: [],
      backups: [],
      stats: [],
    },
    stored: () => Buffer.from(other.region.buffer).toString('latin1'),
  })
})

it('a standby', async () => {
  await using primary = await startPrimary(BYTES)
  await using side = makeStandby('b', BYTES)
  primary.region.buffer.fill(7)
  await connect(primary, side)
  await bringInSync(primary)
  await checkMisuse({
    target: side.standby,
    calls: {
      attach: { args: () => [channelPair('b').acceptor] },
      hashes: [],
      promote: [{ staysMapped: true, staysAttached: true }],
    },
    stored: () => Buffer.from(side.region.buffer).toString('latin1'),
  })
})

it('a pacer', async () => {
  const inputs: readonly ram.PacerInput[] = [
    { type: 'backlog', bytes: 1 },
    { type: 'checkpoint', startedAt: 1, pauseMs: 1 },
    { type: 'round-trip', ms: 1 },
  ]
  for (const input of inputs) {
    const pacer = ram.createPacer()
    await checkMisuse({
      target: pacer,
      calls: { step: [input, 1], checkpointAt: [true] },
      stored: () => [pacer.pacing, pacer.checkpointAt(true)],
    })
  }
})

it('a packer and an unpacker', async () => {
  using region = ram.createRegion({ bytes: BYTES })
  const sent: Uint8Array[] = []
  const channel = { send: async (bytes: Uint8Array) => void sent.push(Uint8Array.from(bytes)) }
  using packer = ram.createPacker({ channel, region })
  using unpacker = ram.createUnpacker({ region, readDisk: async () => {}, diskBytes: PAGE })
  const message = new Uint8Array(2 * PAGE).fill(255)
  packer.isCompressing = true
  await checkMisuse({
    target: closable(packer),
    calls: {
      send: [message, { blockOffsets: [PAGE], onReleased() {}, mayWait: true }],
      setBlocks: { args: [[{ first: 0, digests: ram.digestBlocks(message) }]], worksClosed: true },
    },
    stored: () => sent.length,
  })
  const packed = sent.find(({ length }) => length < message.length)!
  await checkMisuse({
    target: closable(unpacker),
    calls: { unpack: { args: () => [packed.slice()], worksClosed: true } },
  })
})

it('a replicated memory', async () => {
  await using members = new Members()
  const [a, b] = await members.startAll(['a', 'b', 'c'])
  const look = (draft: ram.Draft): unknown => draft.view(Uint32Array, 0, 1)[0]
  const change = (draft: ram.Draft): unknown => Atomics.add(draft.view(Uint32Array, 0, 1), 0, 1)
  await checkMisuse({
    target: a.memory,
    calls: {
      ready: [ABORTABLE],
      becomePrimary: [ABORTABLE],
      update: [change, ABORTABLE],
      read: [look, ABORTABLE],
    },
    stored: async (isClosed) => {
      const { memory } = isClosed ? b : a
      await members.during(memory.becomePrimary())
      return await members.during(memory.read(look))
    },
  })
})
