import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { SUPPORTED_FRESH_MS } from '../../../src/constants.ts'
import { ExtensionsGate, type Support } from '../../../src/core/server/extensions-gate.ts'
import { Kit, NODE } from '../state/state-kit.ts'

const [REPLICA, PEER] = ['replica', 'peer'] as [NodeId, NodeId]
const BUSY = { why: { code: 'busy' } }
const refused = (reason: string): unknown => ({ type: 'failed', why: { code: 'refused', reason } })

/** The leader of a group with one other replica, and a connected node that is none yet. */
class Leader {
  readonly kit = new Kit()
  /** A node without an entry never answers. */
  readonly support = new Map<NodeId, Support>([
    [REPLICA, 'able'],
    [PEER, 'able'],
  ])
  readonly gate = new ExtensionsGate({
    self: NODE,
    state: this.kit.state,
    replicas: () => [REPLICA],
    peers: () => [PEER],
    probe: (node, settle) => {
      const support = this.support.get(node)
      if (support !== undefined) settle(support)
    },
    propose: (command, settle) => {
      this.kit.apply(command)
      settle('applied')
    },
  })
}

it('stays closed until the first use, and then admits only able nodes', () => {
  const { gate, kit, support } = new Leader()
  gate.record(0)
  expect(kit.state.extensions).toBeUndefined()
  support.set(PEER, 'silent')
  expect(gate.admits(PEER, 0)).toBe(true)
  expect(gate.open(0)).toMatchObject(BUSY)
  expect(gate.open(0)).toEqual({ type: 'done' })
  support.set(PEER, 'older')
  expect([gate.admits(REPLICA, 0), gate.admits(PEER, 0)]).toEqual([true, false])
})

it.each([REPLICA, PEER])('is refused while the %s is older', (node) => {
  const { gate, kit, support } = new Leader()
  support.set(node, 'older')
  expect(gate.open(0)).toEqual(refused(`${node} runs an older version`))
  expect(kit.state.extensions).toBeUndefined()
})

it('is refused while a replica is down that was never seen able', () => {
  const { gate, support } = new Leader()
  support.set(REPLICA, 'silent')
  gate.record(0)
  expect(gate.open(0)).toEqual(refused('replica is unreachable'))
})

it('waits only a moment for a recorded replica that hangs, also under a new leader', () => {
  const { gate, kit, support } = new Leader()
  gate.record(0)
  gate.lost()
  support.delete(REPLICA)
  expect(gate.open(0)).toMatchObject(BUSY)
  expect(kit.state.extensions).toBeUndefined()
  gate.open(1_000)
  expect(kit.state.extensions).toBeDefined()
})

it('forgets a replica that has gone back to an older version', () => {
  const { gate, support } = new Leader()
  gate.record(0)
  gate.record(0)
  support.set(REPLICA, 'older')
  gate.record(SUPPORTED_FRESH_MS)
  gate.lost()
  support.set(REPLICA, 'silent')
  expect(gate.open(SUPPORTED_FRESH_MS)).toEqual(refused('replica is unreachable'))
})
