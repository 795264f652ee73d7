import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import { DEPARTURE_MS_MAX, GUARD_LEAD_MS, PROTECTED_CHECKS_MIN } from '../../../src/constants.ts'
import type {
  ActiveEffect,
  ActiveFacts,
  ActiveInput,
} from '../../../src/core/active/active-steps.ts'
import { ActiveCore } from '../../../src/core/active/active.ts'

const B = 'b' as NodeId
const FAULT = new Error('a fault')
const LOST = { code: 'ERR_ENDOPHYTE_LEASE_LOST' }
const LEASE = {
  epoch: 3n,
  lasts: true,
  validUntil: 900,
  lost: { aborted: false, reason: undefined },
}
/** The record still names a standby that is gone. */
const ALONE = { connected: [] }
const STAYS = [{ input: { type: 'stay' } }, { type: 'stay' }]

function step(core: ActiveCore, input: ActiveInput, facts?: Partial<ActiveFacts>): ActiveEffect[] {
  const usual = { lease: LEASE, hasDisk: true, inSync: [B], connected: [B], hasDeparted: false }
  return core.step(input, { now: 100, ...usual, ...facts })
}

function first(input: ActiveInput, facts?: Partial<ActiveFacts>): ActiveEffect[] {
  return step(new ActiveCore('vm'), input, facts)
}

function shutdown(isCaptured: boolean): ActiveEffect[] {
  return [{ type: 'end-checkpoints' }, { type: 'protect', input: { type: 'shutdown', isCaptured } }]
}

describe('a move', () => {
  function arrived(): ActiveCore {
    const core = new ActiveCore('vm')
    const departure = { node: 'a' as NodeId, to: B, checkpoint: 1, stoppedAt: 90, bootId: 'boot' }
    expect(step(core, { type: 'paused', departure })).toEqual([
      { type: 'protect', input: { type: 'depart', departure } },
    ])
    expect(step(core, { type: 'arrived', to: B })).toEqual([])
    return core
  }

  it('transfers the lease in the step in which both the target and the record have it', () => {
    const transfer = [{ type: 'end', first: { type: 'transfer', to: B } }]
    expect(first({ type: 'arrived', to: B }, { hasDeparted: true })).toMatchObject(transfer)
    const core = arrived()
    expect(step(core, { type: 'tick' }, { hasDeparted: true })).toMatchObject(transfer)
    expect([core.state, core.nextDeadline()]).toEqual(['handed-over', undefined])
  })

  it('is cancelled at its deadline', () => {
    const core = arrived()
    const now = 100 + DEPARTURE_MS_MAX
    expect(core.nextDeadline()).toBe(now)
    expect(step(core, { type: 'tick' }, { now: now - 1 })).toEqual([])
    expect(step(core, { type: 'tick' }, { now })).toMatchObject(STAYS)
    expect([core.state, core.nextDeadline()]).toEqual(['running', undefined])
  })

  it('is cancelled if the target lacks the checkpoint, or has left the record', () => {
    expect(first({ type: 'not-arrived', error: FAULT })).toMatchObject(STAYS)
    const facts = { hasDeparted: true, inSync: [] }
    expect(step(arrived(), { type: 'tick' }, facts)).toMatchObject(STAYS)
  })

  it('gives way to a shutdown, before or after the target has the checkpoint', () => {
    const core = new ActiveCore('vm')
    step(core, { type: 'shut-down' })
    expect(step(core, { type: 'arrived', to: B }, { hasDeparted: true })).toMatchObject(STAYS)
    const effects = step(arrived(), { type: 'shut-down' }, { hasDisk: false })
    expect(effects).toMatchObject([...shutdown(false), ...STAYS])
  })

  it('fails when the VM ends here', () => {
    const effects = step(arrived(), { type: 'end', reason: undefined }, { hasDeparted: true })
    expect(effects).toMatchObject([{ type: 'end', reason: undefined }, ...STAYS])
  })
})

describe('a shutdown', () => {
  it('sends a final checkpoint once, records the end, and then ends the VM', () => {
    const core = new ActiveCore('vm')
    expect(step(core, { type: 'shut-down' })).toEqual([{ type: 'capture-last' }])
    expect(step(core, { type: 'powered-off' })).toEqual([])
    expect(step(core, { type: 'captured-last', isCaptured: true })).toEqual(shutdown(true))
    expect(core.state).toBe('shutting-down')
    expect(step(core, { type: 'stopped' })).toMatchObject([{ type: 'end' }])
  })

  it('does without that checkpoint if there is no disk, no standby, or QEMU hangs', () => {
    expect(first({ type: 'shut-down' }, { hasDisk: false })).toEqual(shutdown(false))
    expect(first({ type: 'powered-off' }, ALONE)).toEqual(shutdown(false))
    const core = new ActiveCore('vm')
    step(core, { type: 'shut-down' })
    expect(step(core, { type: 'qemu-hung', error: FAULT })).toEqual(shutdown(false))
  })
})

describe('a lost lease', () => {
  it('that lasts leaves the guest to be saved, and ends the VM only once', () => {
    const core = new ActiveCore('vm')
    const effects = step(core, { type: 'lease-lost' })
    expect(effects).toMatchObject([{ reason: LOST, first: { type: 'save' } }])
    expect(step(core, { type: 'end', reason: undefined })).toEqual([])
    expect(core.state).toBe('deposed')
  })

  it('ends the guest if it does not last, or the guest shuts down', () => {
    const [timed, stopping] = [new ActiveCore('vm'), new ActiveCore('vm')]
    step(timed, { type: 'lease-lost' }, { lease: { ...LEASE, lasts: false } })
    step(stopping, { type: 'shut-down' })
    step(stopping, { type: 'lease-lost' })
    expect([timed.state, stopping.state]).toEqual(['ended', 'ended'])
  })

  it('is the reason for a failure from the time at which the guard kills', () => {
    const failed = { type: 'failed', error: FAULT } as const
    const lease = { ...LEASE, lasts: false }
    const now = lease.validUntil - GUARD_LEAD_MS
    expect(first(failed, { lease, now })).toMatchObject([{ reason: LOST }])
    expect(first(failed, { lease, now: now - 1 })).toEqual([{ type: 'end', reason: FAULT }])
    expect(first(failed, { now })).toEqual([{ type: 'end', reason: FAULT }])
  })
})

describe('a fault', () => {
  it('ends the guest only if a standby can take over', () => {
    const hung = { type: 'qemu-hung', error: FAULT } as const
    const error = { type: 'disk-error', cause: FAULT } as const
    expect(first(hung)).toEqual([{ type: 'end', reason: FAULT }])
    expect(first(hung, ALONE)).toEqual([])
    expect(first(error)).toMatchObject([{ reason: { code: 'ERR_ENDOPHYTE_DISK', cause: FAULT } }])
    expect(first(error, ALONE)).toEqual([{ type: 'show-disk-error', cause: FAULT }])
  })

  it('ends it in any case if the disk is broken', () => {
    expect(first({ type: 'disk-broken', cause: FAULT }, ALONE)).toMatchObject([{ type: 'end' }])
  })

  it('of missing files must be found several times in a row with a standby', () => {
    const core = new ActiveCore('vm')
    const missing = { type: 'disk-missing', error: FAULT } as const
    step(core, missing)
    step(core, missing, ALONE)
    for (let check = 1; check < PROTECTED_CHECKS_MIN; check++)
      expect(step(core, missing)).toEqual([])
    expect(step(core, missing)).toEqual([{ type: 'end', reason: FAULT }])
  })
})
