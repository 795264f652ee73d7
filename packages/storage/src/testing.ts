/**
 * The compliance suite of `VolumeEngine`, independent of any test runner.
 *
 * @packageDocumentation
 */
import assert from 'node:assert/strict'
import type { BlockVolume, ComplianceCase, NodeId } from '@mycelium/interface'
import type { VolumeEngine } from './volume-engine.ts'

/** What a case of {@link volumeEngineCases} gets: a network without volumes. */
export interface VolumeEngineSetup extends AsyncDisposable {
  /** The engines of two different nodes. */
  readonly engines: readonly [VolumeEngine, VolumeEngine]
  /** The nodes that can store replicas. */
  readonly nodes: readonly NodeId[]
}

const ID = 'one'
const spec = { sizeBytes: 2 ** 24 }
const filled = (byte: number): Uint8Array => new Uint8Array(2 ** 16).fill(byte)

async function expectFilled(volume: BlockVolume, offset: number, byte: number): Promise<void> {
  const found = filled(0xdd)
  await volume.read(offset, found)
  assert.ok(
    found.every((one) => one === byte),
    `not all is ${byte} at ${offset}`,
  )
}

async function asWriter(
  engine: VolumeEngine,
  work: (volume: BlockVolume) => Promise<void>,
): Promise<void> {
  const writer = await engine.acquire(ID)
  const volume = await engine.open(ID, { writer })
  await work(volume)
  await volume.flush()
  await volume[Symbol.asyncDispose]()
  await writer.release()
}

/** Defines a case whose body starts with the volume {@link ID} already created. */
function engineCase(
  name: string,
  body: (one: VolumeEngine, other: VolumeEngine, nodes: readonly NodeId[]) => Promise<void>,
): ComplianceCase<VolumeEngineSetup> {
  return {
    name,
    run: async (make) => {
      await using setup = await make()
      await setup.engines[0].create(ID, spec, setup.nodes)
      await body(...setup.engines, setup.nodes)
    },
  }
}

/**
 * The cases for an engine. Those for an open volume are `blockVolumeCases` of
 * `@mycelium/interface/testing`.
 */
export const volumeEngineCases: readonly ComplianceCase<VolumeEngineSetup>[] = [
  engineCase('an encrypted volume is read with its key alone', async (one, other, nodes) => {
    const [id, key] = ['secret', filled(7).subarray(0, 64)]
    const refusal = { code: 'ERR_STORAGE_KEY' }
    await one.create(id, { ...spec, key }, nodes)
    const writer = await one.acquire(id)
    await assert.rejects(one.attach(id, writer), refusal)
    await assert.rejects(one.open(id, { writer }, { key: new Uint8Array(64) }), refusal)
    await assert.rejects(one.open(ID, {}, { key }), refusal)
    {
      await using volume = await one.open(id, { writer }, { key })
      await volume.write(0, filled(1), { fua: true })
    }
    await writer.release()
    await using volume = await other.open(id, {}, { key })
    await expectFilled(volume, 0, 1)
    await expectFilled(volume, 2 ** 20, 0)
  }),
  engineCase('a new volume is zeroes, and known everywhere', async (_, other) => {
    const { sizeBytes, copies } = await other.status(ID)
    assert.equal(sizeBytes, spec.sizeBytes)
    assert.ok(copies.every(({ state }) => state === 'in-sync'))
    await asWriter(other, (volume) => expectFilled(volume, 0, 0))
  }),
  engineCase('an id is given once, and its data stays', async (one, other, nodes) => {
    await asWriter(one, (volume) => volume.write(0, filled(1)))
    await assert.rejects(other.create(ID, spec, nodes), { code: 'ERR_STORAGE_EXISTS' })
    await asWriter(other, (volume) => expectFilled(volume, 0, 1))
  }),
  engineCase('of two that make one id at once, one succeeds', async (one, other, nodes) => {
    const ends = await Promise.allSettled([one, other].map((at) => at.create('two', spec, nodes)))
    assert.deepEqual(ends.map(({ status }) => status).sort(), ['fulfilled', 'rejected'])
  }),
  engineCase('wrong arguments and an abort make nothing', async (one, _, nodes) => {
    for (const id of ['', 'a/b', '..', 'x'.repeat(65)])
      await assert.rejects(one.create(id, spec, nodes), RangeError)
    for (const sizeBytes of [0, 1, -4096, Number.NaN, Infinity]) {
      await assert.rejects(one.create('two', { sizeBytes }, nodes), RangeError)
    }
    const reason = new Error('not wanted')
    await assert.rejects(
      one.create('two', spec, nodes, { signal: AbortSignal.abort(reason) }),
      reason,
    )
    for (const method of ['status', 'acquire', 'remove'] as const) {
      await assert.rejects(one[method]('two'), { code: 'ERR_STORAGE_NOT_FOUND' })
    }
    await one.create('x'.repeat(64), spec, nodes)
    await using writer = await one.acquire('x'.repeat(64))
    await assert.rejects(one.open(ID, { writer }), RangeError)
  }),
  engineCase('a successor has the data, and the old writer nothing', async (one, other) => {
    const writer = await one.acquire(ID)
    await using old = await one.open(ID, { writer })
    await old.write(0, filled(1), { fua: true })
    await assert.rejects(other.acquire(ID, { wait: false }), { code: 'ERR_LEASE_HELD' })
    await assert.rejects(other.remove(ID), { code: 'ERR_LEASE_HELD' })
    await writer.release()
    await asWriter(other, async (volume) => {
      await assert.rejects(old.write(0, filled(2)), { code: 'ERR_VOLUME_FENCED' })
      await assert.rejects(one.open(ID, { writer }), { code: 'ERR_VOLUME_FENCED' })
      await expectFilled(volume, 0, 1)
    })
  }),
  engineCase('it keeps the size to which it has grown', async (one, other) => {
    await asWriter(one, async (volume) => {
      await volume.resize(5 * spec.sizeBytes)
      await volume.write(4 * spec.sizeBytes, filled(3))
    })
    assert.equal((await other.status(ID)).sizeBytes, 5 * spec.sizeBytes)
    await asWriter(other, (volume) => expectFilled(volume, 4 * spec.sizeBytes, 3))
  }),
  engineCase('a reader changes nothing, and leaves it free', async (one, other) => {
    const volume = await one.open(ID, {})
    await assert.rejects(volume.write(0, filled(1)), { code: 'ERR_VOLUME_READ_ONLY' })
    await volume[Symbol.asyncDispose]()
    await other.remove(ID)
  }),
  engineCase('nothing of a removed volume is in the next of its id', async (one, other, nodes) => {
    await asWriter(one, (volume) => volume.write(0, filled(1)))
    await other.remove(ID)
    await assert.rejects(one.status(ID), { code: 'ERR_STORAGE_NOT_FOUND' })
    await other.create(ID, spec, nodes)
    await asWriter(one, (volume) => expectFilled(volume, 0, 0))
  }),
  engineCase('an attachment is resumed only under its continuity', async (one) => {
    await using writer = await one.acquire(ID)
    const first = await one.attach(ID, writer)
    await first.volume.write(0, filled(1))
    await first[Symbol.asyncDispose]()
    const resume = first.continuity
    await assert.rejects(one.attach(ID, writer, { resume: resume - 1 }), {
      code: 'ERR_STORAGE_WRITES_LOST',
    })
    await using second = await one.attach(ID, writer, { resume })
    assert.deepEqual(second.blockdev, first.blockdev)
    await expectFilled(second.volume, 0, 1)
  }),
  engineCase('no user is resumed after another one', async (one, other) => {
    const before = await one.acquire(ID)
    const first = await one.attach(ID, before)
    await first[Symbol.asyncDispose]()
    await before.release()
    await asWriter(other, (volume) => volume.write(0, filled(2)))
    await using writer = await one.acquire(ID)
    await assert.rejects(one.attach(ID, writer, { resume: first.continuity }), {
      code: 'ERR_STORAGE_WRITES_LOST',
    })
  }),
]
