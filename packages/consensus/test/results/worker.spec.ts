/** Tests each limit of a worker, at and just past it. */
import { expect, it } from 'vitest'
import { authorOf, crypto } from '../../sim/results/record.ts'
import { HOUR_MS } from '../../src/constants.ts'
import { PAYLOAD_BYTES_MAX, PIECE_BYTES_MAX } from '../../src/core/results/bounds.ts'
import { SEAL, SPEC, type Spec } from '../../src/core/results/documents.ts'
import type { AskerMessage } from '../../src/core/results/messages.ts'
import { WorkerCore, type WorkerInput } from '../../src/core/results/worker.ts'
import { hashOf, hashOfBytes, sign } from '../../src/core/signed.ts'

const author = authorOf(0)
const NOTHING = new Uint8Array()
const COMPUTE = [{ type: 'compute' }]
const BUSY = [{ code: 'ERR_CONSENSUS_BUSY' }]
const EXPIRED = [{ code: 'ERR_CONSENSUS_EXPIRED' }]
const newWorker = (): WorkerCore => new WorkerCore({ crypto, author, pieceBytes: PIECE_BYTES_MAX })

class Bench {
  readonly time = { now: 0, unixMs: 1_000 }
  core = newWorker()
  #count = 0

  step(input: WorkerInput) {
    return this.core.step(input, this.time).map((one) => (one.type === 'send' ? one.message : one))
  }

  task(fields: Partial<Spec> = {}, askerIndex = 1) {
    const asker = authorOf(askerIndex)
    const spec = sign(asker, SPEC, {
      asker: asker.node,
      program: String(this.#count++),
      input: hashOfBytes(crypto, NOTHING),
      inputBytes: 0,
      workers: [author.node],
      liarsMax: 0,
      expiresAt: 2_000,
      nonce: new Uint8Array(16),
      group: undefined,
      ...fields,
    })
    const id = hashOf(crypto, SPEC, spec.body)
    const say = (message: AskerMessage) => this.step({ type: 'message', from: asker.node, message })
    let digest: string | undefined
    return {
      open: () => say({ type: 'open', spec, head: NOTHING }),
      close: () => say({ type: 'close', spec: id }),
      compute: (bytes: number) => {
        const said = this.step({ type: 'computed', spec: id, output: new Uint8Array(bytes) })
        if (said[0]?.type === 'commit') digest ??= said[0].commitment.body.digest
        return said
      },
      seal: () => {
        const seal = sign(asker, SEAL, { spec: id, expiresAt: 2_000, digests: [digest] })
        return say({ type: 'seal', seal, sealProof: undefined })
      },
    }
  }
}

it('holds 64 tasks per requester and 1,024 in total, and evicts a revealed task', () => {
  const bench = new Bench()
  const revealed = bench.task()
  revealed.open()
  revealed.compute(1)
  revealed.seal()
  for (let asker = 1; asker <= 16; asker++) {
    for (let count = 0; count < 64; count++)
      expect(bench.task({}, asker).open()).toMatchObject(COMPUTE)
    expect(bench.task({}, asker).open()).toMatchObject(BUSY)
  }
  // A requester with the most tasks loses one, and cannot take the slot back.
  expect(bench.task({}, 17).open()).toMatchObject([{ type: 'abort' }, ...BUSY, ...COMPUTE])
  expect(bench.task({}, 1).open()).toMatchObject(BUSY)
})

it('holds 128 MiB per requester and 512 MiB in total, including results', () => {
  const bench = new Bench()
  for (let asker = 1; asker <= 4; asker++) {
    const open = (inputBytes: number) => bench.task({ inputBytes }, asker).open()
    for (const bytes of [PAYLOAD_BYTES_MAX, PAYLOAD_BYTES_MAX])
      expect(open(bytes)).toMatchObject([{ type: 'want-input' }])
    expect(open(1)).toMatchObject(BUSY)
  }
  const last = bench.task({}, 5)
  expect(last.open()).toMatchObject(COMPUTE)
  // Inputs that are announced and never sent do not block others.
  expect(last.compute(1)).toMatchObject([...BUSY, { type: 'commit' }])
  expect(bench.task({ inputBytes: PAYLOAD_BYTES_MAX }, 1).open()).toMatchObject(BUSY)
})

it('accepts an expiry up to an hour ahead', () => {
  const said = [0, 1, HOUR_MS, HOUR_MS + 1].map((ms) =>
    new Bench().task({ expiresAt: 1_000 + ms }).open(),
  )
  expect(said).toMatchObject([EXPIRED, COMPUTE, COMPUTE, EXPIRED])
})

it('drops an expired task, and rejects older tasks after its clock is set back', () => {
  const bench = new Bench()
  bench.task().open()
  bench.time.now = 999
  expect(bench.step({ type: 'tick' })).toEqual([])
  bench.time.now = 1_000
  expect(bench.step({ type: 'tick' })).toMatchObject([{ type: 'abort' }])
  expect(bench.task().open()).toMatchObject(EXPIRED)
  expect(bench.task({ expiresAt: 2_001 }).open()).toMatchObject(COMPUTE)
  expect(bench.task({}, 2).open()).toMatchObject(COMPUTE)
})

it('reveals up to 64 KiB inline, larger results by hash, and at most 64 MiB', () => {
  const said = [65_536, 65_537, PAYLOAD_BYTES_MAX + 1].map((bytes) => {
    const task = new Bench().task()
    task.open()
    const last = [...task.compute(bytes), ...task.seal()].at(-1)
    return last?.type === 'reveal' ? last.head.length : last?.type
  })
  expect(said).toEqual([65_536, 0, 'decline'])
})

it('requires t+1 to 2t+1 distinct workers', () => {
  const counts = [[0], [0, 1], [0, 1, 2], [0, 1, 2, 3], [0, 1, 1], [1, 2]].map((indexes) => {
    const workers = indexes.map((index) => authorOf(index).node)
    return new Bench().task({ liarsMax: 1, workers }).open().length
  })
  expect(counts).toEqual([0, 1, 1, 0, 0, 0])
})

it('does not recompute any of the last 1,024 tasks', () => {
  const bench = new Bench()
  const tasks = Array.from({ length: 1_025 }, () => bench.task())
  for (const task of tasks) {
    task.open()
    task.close()
  }
  expect(tasks[1]?.open()).toMatchObject([{ code: 'ERR_CONSENSUS_CLOSED' }])
  expect(tasks[0]?.open()).toMatchObject(COMPUTE)
})

it.each([
  [1, 'reveal'],
  [2, 'decline'],
])('signs only the sealed result after a restart', (bytes, type) => {
  const bench = new Bench()
  const task = bench.task()
  task.open()
  task.compute(1)
  bench.core = newWorker()
  task.open()
  expect([...task.seal(), ...task.compute(bytes), ...task.seal()]).toMatchObject([{ type }])
})
