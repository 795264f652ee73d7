/** Dispatcher, verifiers and a runner together, in memory. */
import { createVerifier, decodeEvidence, encodeResultCertificate } from '@mycelium/consensus'
import { createSigner, nodeIdOf } from '@mycelium/identity'
import type { NodeId, Random } from '@mycelium/interface'
import { createMemoryChannelPair, createMemoryTransports } from '@mycelium/interface/testing'
import { createSeededRandom, createVirtualClock } from '@mycelium/simulator'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import {
  computeWith,
  createTaskDispatcher,
  createTaskRunner,
  type DispatchOptions,
  loadTaskModule,
  type ResultJudge,
  serveTasks,
  verifiedBy,
  type VerifiedByOptions,
  type WorkerRank,
} from '../src/index.ts'
import * as wasm from './kit/wasm.ts'

const runner = createTaskRunner({}, { threadsMax: 1 })
afterAll(async () => await runner.stop())

const honest = computeWith(runner)
type Compute = typeof honest
const lying: Compute = async () => await Promise.resolve(Uint8Array.of(6))
const failing: Compute = async () => await Promise.reject(new Error('no memory'))
const silent: Compute = async () => await new Promise(() => {})
const INPUT = Uint8Array.of(1, 2)
/** With this generator, workers are drawn in order and no result is picked for a random check. */
const IN_ORDER: Random = { ...createSeededRandom(1), below: () => 1 }

async function networkOf(computes: readonly Compute[], ranks: WorkerRank[] = []) {
  const clock = createVirtualClock()
  const signerOf = (index: number) => createSigner(new Uint8Array(32).fill(index))
  const nodes = computes.map((_, index) => nodeIdOf(signerOf(index).publicKey))
  const verifiers = createMemoryTransports({ clock }, nodes).transports.map((transport, index) =>
    createVerifier({
      clock,
      transport,
      signer: signerOf(index),
      compute: computes[index] ?? honest,
    }),
  )
  for (const one of verifiers) await one.start()
  const verifier = verifiers[0] ?? expect.fail()
  const trust = {
    standingOf: (node: NodeId) => ({ rank: ranks[nodes.indexOf(node)] ?? 'trusted' }),
  }
  /** Creates a dispatcher, which verifies results only if `options` are given. */
  const dispatch = (options?: Partial<VerifiedByOptions>) => {
    const own = options && {
      verifier: verifiedBy({ clock, random: IN_ORDER, verifier, ...options }),
    }
    const dispatcher = createTaskDispatcher({ clock, trust, ...own }, { tasksMax: 2 })
    const pairs = nodes.map((acceptor) => createMemoryChannelPair({ acceptor }))
    for (const { opener } of pairs) dispatcher.add(opener)
    const service = serveTasks({ runner, channels: pairs.map(({ acceptor }) => acceptor) })
    onTestFinished(async () => {
      for (const one of [dispatcher, service, ...verifiers]) await one.stop()
    })
    const run = async (module = wasm.ECHO, more: DispatchOptions = {}) =>
      await dispatcher.run(loadTaskModule(module), INPUT, { waitsForWorkers: false, ...more })
    return { run, dispatcher }
  }
  /** The judge verifies with five workers. */
  const judge = {
    verifyFinally: vi.fn<ResultJudge['verifyFinally']>(async (task, options) => {
      const { output, certificate } = await verifier.verify(task, { ...options, liarsMax: 2 })
      return { output, certificate: encodeResultCertificate(certificate) }
    }),
    report: vi.fn<ResultJudge['report']>(async () => {}),
  }
  return { clock, nodes, dispatch, judge }
}

it('a Byzantine worker is outvoted, reported, and excluded for two days', async () => {
  const { nodes, dispatch, clock } = await networkOf([lying, honest, honest, honest])
  const shunned = new Map<NodeId, number>()
  const { run } = dispatch({ shunned })
  const found = { agreeing: nodes.slice(1, 3), liars: [nodes[0]], isFinal: false }
  expect(await run()).toMatchObject({ output: INPUT, worker: nodes[1], verified: found })
  expect((await run()).verified).toMatchObject({ agreeing: nodes.slice(1), liars: [] })
  expect([...shunned.values()]).toEqual([clock.unixMs() + 2 * 86_400_000])
  for (const node of shunned.keys()) shunned.set(node, clock.unixMs())
  expect((await run()).verified).toMatchObject(found)
})

it('a failed worker is replaced, and is not counted as Byzantine', async () => {
  const { nodes, dispatch } = await networkOf([failing, lying, honest, honest])
  expect((await dispatch({}).run()).verified).toMatchObject({
    agreeing: nodes.slice(2),
    liars: [nodes[1]],
  })
})

it('traps, stack overflows and timeouts are reported, and no worker is excluded', async () => {
  const shunned = new Map<NodeId, number>()
  const { run } = (await networkOf([honest, honest, honest])).dispatch({ shunned })
  await expect(run(wasm.TRAPPING)).rejects.toMatchObject({
    code: 'ERR_TASKS_TRAP',
    why: 'unreachable in run',
  })
  const deep = wasm.task({ run: [...wasm.localGet(0), ...wasm.localGet(1), 0x10, 1] })
  await expect(run(deep)).rejects.toThrow(/^no result that 2 workers agree on .*call stack/)
  await expect(run(wasm.ENDLESS, { timeoutMs: 1 })).rejects.toThrow('did not end within 1 ms')
  await expect(run(wasm.task({ run: [] }))).rejects.toMatchObject({ code: 'ERR_TASKS_MODULE' })
  expect(shunned.size).toBe(0)
})

it('workers produce the canonical NaN', async () => {
  const { i32Const } = wasm
  const root = [...i32Const(0), 0x43, 1, 2, 0xf3, 0xff, 0x91, 0x38, 0, 0]
  const module = wasm.task({ run: [...root, ...wasm.packed(i32Const(0), i32Const(4))] })
  const { output } = await (await networkOf([honest, honest])).dispatch({}).run(module)
  expect([...output]).toEqual([0, 0, 0xc0, 0x7f])
})

it('workers reject unknown programs and malformed tasks', async () => {
  for (const task of [
    { program: 'other', input: new Uint8Array(12) },
    { program: 'mycelium-wasm/1', input: new Uint8Array(11) },
    { program: 'mycelium-wasm/1', input: new Uint8Array(12).fill(1, 8, 9) },
  ])
    await expect(honest(task, {})).rejects.toMatchObject({ code: 'ERR_TASKS_FRAME' })
})

it('unproven workers are used only if too few are trusted, and barred ones never', async () => {
  const ranks: WorkerRank[] = ['barred', 'unproven', 'unproven', 'trusted', 'trusted']
  const { nodes, dispatch } = await networkOf(
    ranks.map(() => honest),
    ranks,
  )
  const [plain, verified] = [dispatch(), dispatch({})]
  expect(nodes.slice(3)).toContain((await plain.run()).worker)
  expect((await verified.run()).verified?.agreeing).toEqual([nodes[3], nodes[4], nodes[1]])
  ranks.fill('barred', 2)
  expect((await plain.run()).worker).toBe(nodes[1])
  await expect(verified.run()).rejects.toMatchObject({ code: 'ERR_TASKS_TOO_FEW', got: 1 })
  await expect(dispatch({ liarsMax: 15 }).run()).rejects.toThrow('takes 16 workers, and 31')
  expect(() => dispatch({ liarsMax: 16 })).toThrow(RangeError)
  ranks.fill('barred')
  await expect(plain.run()).rejects.toMatchObject({ code: 'ERR_TASKS_UNPLACED' })
})

it('a judge overrules two Byzantine workers, clears the dissenter, and gets evidence', async () => {
  const { nodes, dispatch, judge } = await networkOf([lying, lying, honest, honest, honest])
  expect(await dispatch({ judge }).run()).toMatchObject({
    output: INPUT,
    verified: { agreeing: nodes.slice(2), liars: nodes.slice(0, 2), isFinal: true },
  })
  expect(judge.report.mock.calls.map(([bytes]) => decodeEvidence(bytes).type)).toEqual(['result'])
})

it('one result in twenty is audited by the judge, and stands if the judge fails', async () => {
  const { dispatch, judge } = await networkOf([honest, honest, honest])
  let turn = 0
  const random = { ...IN_ORDER, below: (bound: number) => turn % bound }
  const logger = { log: vi.fn() }
  const { run } = dispatch({ judge, random, logger })
  const finals: number[] = []
  for (; turn < 40; turn++) if ((await run()).verified?.isFinal) finals.push(turn)
  expect(finals).toEqual([0, 20])
  judge.verifyFinally.mockRejectedValue(new Error('no quorum'))
  expect(await run()).toMatchObject({ output: INPUT, verified: { isFinal: false } })
  expect(logger.log).toHaveBeenCalledOnce()
  expect(judge.report).not.toHaveBeenCalled()
})

it('a task ends at its deadline, on abort, and when the dispatcher stops', async () => {
  const { dispatch, clock } = await networkOf([silent, silent, silent])
  const { run, dispatcher } = dispatch({})
  const codeOf = async (options: DispatchOptions = {}) =>
    await run(wasm.ECHO, options).catch((error: { code: string }) => error.code)
  const caller = new AbortController()
  const [late, aborted] = [codeOf({ deadlineMs: 1_000 }), codeOf({ signal: caller.signal })]
  expect(await codeOf()).toBe('ERR_TASKS_QUEUE_FULL')
  await vi.waitUntil(() => dispatcher.workers.every(({ slots }) => slots > 0))
  await clock.advance(1_000)
  expect(await late).toBe('ERR_CONSENSUS_NO_RESULT')
  const stopped = codeOf()
  caller.abort({ code: 'mine' })
  expect(await aborted).toBe('mine')
  await dispatcher.stop()
  expect(await stopped).toBe('ERR_TASKS_CLOSED')
})
