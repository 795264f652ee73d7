import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { RosterReporter, SETTLE_MS } from '../../../src/component/edge/roster-reporter.ts'
import type { ToEdge } from '../../../src/component/edge/wire.ts'
import { fakeNetwork, idOf } from '../../edge-kit.ts'

const [ann, bob, cat, dan] = [1, 2, 3, 4].map(idOf) as [NodeId, NodeId, NodeId, NodeId]

function setUp() {
  const { view, emit, deps } = fakeNetwork(ann, { fullNodes: [ann], members: [bob] })
  const told: ToEdge[] = []
  const time = { ms: 0 }
  const clock = { now: () => time.ms } as never
  const tell = (message: ToEdge): void => void told.push(message)
  const reporter = new RosterReporter({ ...deps, clock }, tell, new AbortController().signal)
  reporter.take({ fullNodes: [ann], members: [bob] })
  return { view, emit, told, time, reporter }
}

it('sends its list once the members have had time to connect, and on each connection', () => {
  const { view, told, time, reporter } = setUp()
  view.gateways = [bob]
  reporter.report()
  expect(told).toEqual([])
  view.gateways = view.members = []
  time.ms = SETTLE_MS
  reporter.report()
  reporter.report()
  const list = { fullNodes: [ann], members: [bob], gateways: [bob] }
  expect(told).toEqual([{ list }])
  reporter.take(undefined)
  reporter.take(list)
  expect(told).toEqual([{ list }, { list }])
})

it('lists only the members that are still connected after a compromise', () => {
  const { emit, told, time } = setUp()
  time.ms = SETTLE_MS
  emit('member:proven', { node: cat })
  emit('member:revoked', { node: dan, reason: 'removed' })
  expect(told.findLast(({ list }) => list)?.list?.members).toEqual([bob, cat])
  emit('member:revoked', { node: dan, reason: 'compromised' })
  expect(told.findLast(({ list }) => list)?.list?.members).toEqual([bob])
})

it('names the entries of the roster that no full node confirms', () => {
  const { time, reporter } = setUp()
  const roster = { fullNodes: [ann, cat], members: [bob, dan] }
  reporter.take(roster)
  expect(reporter.unknown).toEqual([])
  time.ms = SETTLE_MS
  expect(reporter.unknown).toEqual([cat, dan])
  reporter.take({ ...roster, unlisted: [] })
  expect(reporter.unknown).toEqual([cat])
})
