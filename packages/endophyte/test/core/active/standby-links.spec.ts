import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import {
  type LinksConfig,
  LinksCore,
  type LinksInput,
} from '../../../src/core/active/standby-links.ts'

const [B, C] = ['b', 'c'] as [NodeId, NodeId]
const OPENED = { type: 'opened', channel: 'b1', peer: B, mustStay: false } as const
const LATE = { type: 'lease-time', isInTime: false } as const
const DOWN = { type: 'machine', number: 1, isDown: true } as const
const CONFIRMED = { type: 'confirmed', numbers: [1] } as const

/** Returns the types of the effects of each input. */
function run(config: Partial<LinksConfig>, ...inputs: readonly LinksInput<string>[]): string[] {
  const core = new LinksCore<string>({ lasts: true, hasDisk: true, kept: [], ...config })
  return inputs.map((input) =>
    core
      .step(input)
      .map(({ type }) => type)
      .join(),
  )
}

describe('a channel', () => {
  it('is used only after its confirmation, if the lease lasts', () => {
    expect(run({}, OPENED, CONFIRMED, CONFIRMED)).toEqual(['confirm', 'use', ''])
    expect(run({ lasts: false }, OPENED)).toEqual(['use'])
  })

  it('is refused if its resync would destroy a disk that may still take over', () => {
    const named = { ...OPENED, mustStay: true }
    expect(run({}, named)).toEqual(['refuse'])
    expect(run({ hasDisk: false }, named)).toEqual(['confirm'])
    expect(run({ kept: [B] }, named)).toEqual(['confirm'])
  })

  it('is refused if it closes or the lease is late before its confirmation', () => {
    expect(run({}, LATE, OPENED)).toEqual(['', 'refuse'])
    expect(run({}, OPENED, LATE, CONFIRMED)).toEqual(['confirm', 'refuse', ''])
    const closed = { type: 'closed', number: 1 } as const
    expect(run({}, OPENED, closed, CONFIRMED)).toEqual(['confirm', 'refuse', ''])
  })

  it('is dropped while its machine is down, but not under a late lease', () => {
    const inTime = { ...LATE, isInTime: true }
    expect(run({}, OPENED, CONFIRMED, DOWN).slice(2)).toEqual(['drop'])
    expect(run({}, OPENED, CONFIRMED, LATE, DOWN, inTime).slice(2)).toEqual(['', '', 'drop'])
    const up = { ...DOWN, isDown: false }
    expect(run({}, OPENED, CONFIRMED, LATE, DOWN, up, inTime).slice(2)).toEqual(['', '', '', ''])
  })
})

describe('a standby', () => {
  const inPhase = (
    phase: Extract<LinksInput<string>, { type: 'phase' }>['phase'],
    hasCheckpoint = false,
  ): LinksInput<string> => ({ type: 'phase', peer: B, phase, hasCheckpoint })

  it('has left when it is lost or needs a resync', () => {
    const inputs = [inPhase('comparing'), inPhase('joining'), inPhase('in-sync')]
    expect(run({}, ...inputs, { type: 'lost', peer: B })).toEqual(['left', '', '', 'left'])
  })

  it('that is kept counts until it shows that it lacks the checkpoint', () => {
    const config = { kept: [B] }
    expect(run(config, inPhase('greeting'), inPhase('filling', true))).toEqual(['', 'ready'])
    expect(run(config, inPhase('comparing'))).toEqual(['left,ready'])
  })

  it('that is kept delays the first checkpoint until it is given up', () => {
    const giveUp = { type: 'give-up', peers: [B, C] } as const
    const effects = run({ kept: [B, C] }, inPhase('filling', true), giveUp, giveUp)
    expect(effects).toEqual(['', 'left,ready', ''])
  })
})
