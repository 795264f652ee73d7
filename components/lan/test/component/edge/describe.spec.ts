import { expect, it } from 'vitest'
import type { EdgeView } from '../../../src/component/edge/commands.ts'
import {
  edgeLosses,
  edgeReport,
  OTHER_KEY,
  REMOVED_NODE,
} from '../../../src/component/edge/describe.ts'

const WELL: EdgeView = { address: '203.0.113.7', forwards: ['names', 'vpn'], isRelaying: true }
const reportOf = (change: Partial<EdgeView>, names = true) =>
  edgeReport({ ...WELL, ...change }, { names, relay: true })

it('says what the edge does, and that it may not fail', () => {
  const message = 'it forwards HTTPS names and the VPN, and relays for this node'
  expect(reportOf({})).toMatchObject({ state: 'running', mayFail: false, message })
  expect(reportOf({ forwards: [] }, false).state).toBe('running')
})

it('reports each part that does not work', () => {
  expect(reportOf({ failure: 'it is silent' }).state).toBe('down')
  expect(reportOf({ forwards: ['vpn'] }).state).toBe('degraded')
  expect(reportOf({ isBlocked: true }).state).toBe('degraded')
  expect(reportOf({ isBlocked: true }).message).toMatch(/port 443 does not answer.*firewall/)
  expect(reportOf({ isRelaying: false }).risk).toMatch(/7752/)
})

it.each([
  ['it does not answer', /^start it with mycelium up/],
  [OTHER_KEY, /this node is a member.*the token of the last edge add/],
  [REMOVED_NODE, /^stop its daemon/],
])('has a remedy for the failure "%s"', (failure, remedy) => {
  expect(reportOf({ failure }).remedy).toMatch(remedy)
})

it('names what stops without the edge', () => {
  expect(edgeLosses({ ...WELL, forwards: [] })).toEqual([])
  expect(edgeLosses({ ...WELL, relayed: ['attic'] })).toEqual([
    expect.stringContaining('no longer reach HTTPS names and the VPN'),
    expect.stringMatching(/reaches attic only through the edge.*lose the majority/),
  ])
})
