import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { OutputCommitCore, type OutputEffect } from '../../../src/core/checkpoint/output-commit.ts'

const B = 'b' as NodeId

/** Answers the only effect, which must be a wait for the disk. */
function flush(core: OutputCommitCore, effects: readonly OutputEffect[]): OutputEffect[] {
  const [effect] = effects
  if (effects.length !== 1 || effect?.type !== 'await-flush') expect.fail(JSON.stringify(effects))
  return core.step({ type: 'flushed', next: effect.next })
}

function createUnprotected(): OutputCommitCore {
  return new OutputCommitCore({ state: 'running', inSync: [] }, 'continue', [])
}

function createProtected(): OutputCommitCore {
  const core = new OutputCommitCore({ state: 'running', inSync: [B] }, 'continue', [B])
  expect(core.step({ type: 'begin' })).toEqual([])
  return core
}

it('acknowledged output and the end of the guest wait for the own disk', () => {
  const core = createProtected()
  const acknowledged = core.step({ type: 'acknowledged', epoch: 1, by: [B] })
  expect(core.releasedEpoch).toBe(1)
  expect(flush(core, acknowledged)).toEqual([{ type: 'release', epoch: 1 }])
  core.step({ type: 'shutdown', isCaptured: true })
  const [stopped] = core.step({ type: 'updated' })
  expect(stopped).toEqual({ type: 'await-flush', next: { type: 'stopped' } })
})

it('unprotected output passes after the own flush, and only while the lease is in time', () => {
  const core = createUnprotected()
  const begun = core.step({ type: 'begin' })
  expect(core.state).toBe('opening')
  expect([flush(core, begun), core.state]).toEqual([[{ type: 'open' }], 'open'])
  const late = core.step({ type: 'lease-time', isInTime: false })
  expect([late, core.state]).toEqual([
    [{ type: 'hold' }, { type: 'blocked', standbys: [] }],
    'held',
  ])
})

it('output stays held if a standby joins while the disk settles', () => {
  const core = createUnprotected()
  const begun = core.step({ type: 'begin' })
  expect(core.step({ type: 'acknowledged', epoch: 1, by: [B] })).toContainEqual({ type: 'hold' })
  expect([flush(core, begun), core.state]).toEqual([[], 'held'])
})

it('a late lease blocks acknowledged output only while it is required', () => {
  const core = createProtected()
  expect(core.step({ type: 'lease-time', isInTime: false })).toEqual([])
  const blocked = [{ type: 'blocked', standbys: [B] }]
  expect(core.step({ type: 'lease-required', isOn: true })).toEqual(blocked)
  expect(core.step({ type: 'acknowledged', epoch: 1, by: [B] })).toEqual(blocked)
  const released = flush(core, core.step({ type: 'lease-required', isOn: false }))
  expect(released).toEqual([{ type: 'release', epoch: 1 }])
})

it('best-effort mode overrides a hold until it ends', () => {
  const core = createUnprotected()
  flush(core, core.step({ type: 'begin' }))
  flush(core, core.step({ type: 'best-effort', isOn: true }))
  core.step({ type: 'acknowledged', epoch: 1, by: [B] })
  expect(core.state).toBe('open')
  expect(core.step({ type: 'best-effort', isOn: false })).toEqual([{ type: 'hold' }])
})
