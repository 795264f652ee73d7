import { diskFault, type Fault } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { expect, it } from 'vitest'
import {
  FaultExchange,
  FAULTS_MAX,
  REPEAT_EVERY_MS,
  REPORT_LIFE_MS,
} from '../../src/health/fault-exchange.ts'

const [A, B] = ['a', 'b'] as [NodeId, NodeId]
const HUNG = diskFault('hung')

function pair() {
  const clock = createVirtualClock()
  const network = createMemoryTransports({ clock }, [A, B])
  network.connect(A, B)
  const faults: Fault[] = []
  const logged: string[] = []
  const logger = {
    log: (level: string, message: string) => void logged.push(`${level} ${message}`),
  }
  const [ofA, ofB] = network.transports
  const deps = { ...peerDepsOf(), clock, logger }
  const a = new FaultExchange({ ...deps, transport: () => ofA!, own: () => [...faults] })
  const b = new FaultExchange({ ...deps, transport: () => ofB!, own: () => [] })
  return { clock, network, faults, logged, a, b, ofA: ofA!, ofB: ofB! }
}

it('a fault is shown by both members, logged once, and cleared when it is repaired', async () => {
  const { clock, faults, logged, a, b } = pair()
  faults.push(HUNG)
  await clock.advance(10 * REPORT_LIFE_MS)
  for (const one of [a, b]) {
    expect(one.all).toEqual([{ ...HUNG, node: A }])
    expect([one.hasDiskFault(A), one.hasDiskFault(B)]).toEqual([true, false])
  }
  expect(logged).toEqual([`warn ${HUNG.message}`])
  faults.length = 0
  await clock.advance(1_100)
  expect([a.all, b.all]).toEqual([[], []])
})

it('a fault keeps its headline on the way to another member', async () => {
  const { clock, faults, b } = pair()
  const wording = { headline: 'it has no page' }
  faults.push({ name: 'page-port', message: 'it has no page: in use', fix: 'free it', wording })
  await clock.advance(REPORT_LIFE_MS)
  expect(b.all).toMatchObject([{ wording }])
})

it('members without faults send nothing', async () => {
  const { clock, ofB } = pair()
  const messages: unknown[] = []
  ofB.addEventListener('message', ({ detail }) => messages.push(detail))
  await clock.advance(60_000)
  expect(messages).toEqual([])
})

it('a report is dropped on disconnect, resent on reconnect, and expires', async () => {
  const { clock, network, faults, a, b } = pair()
  faults.push(HUNG)
  await clock.advance(1_100)
  network.disconnect(A, B)
  await clock.advance(10)
  expect(b.all).toEqual([])
  network.connect(A, B)
  await clock.advance(REPEAT_EVERY_MS + 1_000)
  expect(b.all).toHaveLength(1)
  a[Symbol.dispose]()
  await clock.advance(REPORT_LIFE_MS)
  expect(b.all).toEqual([])
})

it.each([
  [FAULTS_MAX, 'x'.repeat(500)],
  [FAULTS_MAX + 1, '2 more faults'],
])('with %i faults, peers see a bounded list', async (count, message) => {
  const { clock, faults, b } = pair()
  faults.push(...Array.from({ length: count }, () => ({ ...HUNG, message: 'x'.repeat(501) })))
  await clock.advance(1_100)
  expect(b.all).toHaveLength(FAULTS_MAX)
  expect(b.all.at(-1)?.message).toBe(message)
})

it('a malformed report is ignored, and control characters do not reach a terminal', async () => {
  const { clock, ofA, b } = pair()
  ofA.send(B, Buffer.from(JSON.stringify([{ name: 'n', message: 'a\x1b[2J\nb', fix: 'f' }])))
  for (const wrong of ['{', '[1]']) ofA.send(B, Buffer.from(wrong))
  await clock.advance(10)
  expect(b.all).toEqual([{ name: 'n', message: 'a [2J b', fix: 'f', node: A }])
})
