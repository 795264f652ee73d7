import { createCrypto, createSigner, nodeIdOf } from '@mycelium/identity'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { createSeededRandom, createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished, vi } from 'vitest'
import { PAYLOAD_BYTES_MAX } from '../../src/core/results/bounds.ts'
import { proveResult } from '../../src/core/results/certificate.ts'
import {
  createVerifier,
  type Task,
  type VerifierDeps,
  type VerifyOptions,
} from '../../src/index.ts'

type Compute = NonNullable<VerifierDeps['compute']>
const echo: Compute = async ({ input }) => await Promise.resolve(input)
const lie: Compute = async () => await Promise.resolve(Uint8Array.of(9))
const never: Compute = async () => await new Promise(() => {})
const TASK: Task = { program: 'echo', input: Uint8Array.of(1, 2) }

/** Creates peers, of which the first sends its requests to all. */
async function peersOf(computes: readonly (Compute | undefined)[], messageBytesMax = 262_144) {
  const clock = createVirtualClock()
  const signerOf = (index: number) => createSigner(new Uint8Array(32).fill(index))
  const peers = computes.map((_, index) => nodeIdOf(signerOf(index).publicKey))
  const { transports } = createMemoryTransports({ clock }, peers, { messageBytesMax })
  const verifiers = transports.map((transport, index) => {
    const compute = computes[index]
    return createVerifier({
      clock,
      signer: signerOf(index),
      transport,
      ...(compute && { compute }),
    })
  })
  for (const verifier of verifiers) {
    await verifier.start()
    onTestFinished(async () => await verifier.stop())
  }
  const asker = verifiers[0] ?? expect.fail()
  const verify = async (options: Partial<VerifyOptions> = {}, task: Partial<Task> = {}) =>
    await asker.verify({ ...TASK, ...task }, { peers, ...options })
  return { clock, peers, asker, verify }
}

it('two of three matching workers yield a result whose certificate names the third', async () => {
  const { peers, verify } = await peersOf([echo, lie, echo])
  const { certificate, ...result } = await verify()
  const [agreeing, liars] = [[peers[0], peers[2]], [peers[1]]]
  expect(result).toEqual({ output: TASK.input, agreeing, liars })
  expect(proveResult(createCrypto(), certificate)).toMatchObject({ agreeing, differing: liars })
})

it("reports each worker's response if too few results match", async () => {
  const fail: Compute = () => {
    throw Object.assign(new Error(`\u001b${'x'.repeat(256)}`), { code: 'ERR_MINE' })
  }
  const { verify } = await peersOf([echo, lie, fail, undefined, echo])
  const failed = { type: 'failed', code: 'ERR_MINE', why: ` ${'x'.repeat(255)}` }
  await expect(verify({ liarsMax: 2 })).rejects.toMatchObject({
    code: 'ERR_CONSENSUS_NO_RESULT',
    results: [{ type: 'opened' }, { type: 'opened' }, failed, { type: 'failed' }, {}],
  })
})

it.each([
  [[echo, echo, never], 2_000, 'fulfilled'],
  [[echo, never, never], 60_000, 'rejected'],
])('silent workers delay a call by patienceMs or timeoutMs', async (computes, ms, status) => {
  const { clock, verify } = await peersOf(computes)
  const settled = Promise.allSettled([verify()]).then(([one]) => [one.status, clock.now()])
  await clock.runUntilIdle()
  expect(await settled).toEqual([status, ms])
})

it.each([0, 16_384, 16_385, 300_000])('sends %i bytes at the lowest message size', async (size) => {
  const { verify } = await peersOf([lie, echo, echo], 32_768)
  const input = createSeededRandom(size).bytes(size)
  expect(Buffer.compare((await verify({}, { input })).output, input)).toBe(0)
})

it('accepts arguments at their limits, but not beyond', { timeout: 120_000 }, async () => {
  const { verify, peers } = await peersOf(Array.from({ length: 32 }, () => echo))
  const most = { liarsMax: 15, timeoutMs: 3_000_000, patienceMs: 3_000_000 }
  expect((await verify(most, { program: 'p'.repeat(256) })).agreeing).toHaveLength(31)
  for (const [name, value] of Object.entries(most)) {
    await expect(verify({ [name]: value + 1 })).rejects.toThrow(`${name} must be`)
  }
  await expect(verify({}, { program: 'p'.repeat(257) })).rejects.toThrow('program.length must')
  const input = new Uint8Array(PAYLOAD_BYTES_MAX + 1)
  await expect(verify({}, { input })).rejects.toThrow('input.length must')
  const { output } = await verify({ liarsMax: 0 }, { input: input.subarray(1) })
  expect(output.length).toBe(PAYLOAD_BYTES_MAX)
  expect((await verify({ peers: peers.slice(0, 2) })).agreeing).toHaveLength(2)
  const twice = [...peers.slice(0, 1), ...peers.slice(0, 1)]
  await expect(verify({ peers: twice })).rejects.toThrow('peers must be more than liarsMax')
  await expect(peersOf([echo], 32_767)).rejects.toThrow('transport.messageBytesMax must')
})

it('runs 64 calls at once, queues 1,024, and stop ends them all', async () => {
  const compute = vi.fn(never)
  const { asker, verify } = await peersOf([compute])
  const first = new AbortController()
  const calls = Array.from({ length: 64 + 1_024 + 1 }, async (_, index) => {
    const options = { liarsMax: 0, ...(index === 0 && { signal: first.signal }) }
    return await verify(options).catch((error: { code: string }) => error.code)
  })
  expect(await calls.pop()).toBe('ERR_CONSENSUS_BUSY')
  await vi.waitUntil(() => compute.mock.calls.length === 64)
  first.abort({ code: 'mine' })
  expect(await calls.shift()).toBe('mine')
  await vi.waitUntil(() => compute.mock.calls.length === 65)
  const aborted = (): number =>
    compute.mock.calls.filter(([, { signal }]) => signal?.aborted).length
  expect(aborted()).toBe(1)
  await asker.stop()
  expect(new Set(await Promise.all(calls))).toEqual(new Set(['ERR_CONSENSUS_CLOSED']))
  expect(aborted()).toBe(65)
  await expect(verify()).rejects.toMatchObject({ code: 'ERR_CONSENSUS_CLOSED' })
})
