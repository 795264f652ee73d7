import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import { RECONNECT_MS } from '../../../src/constants.ts'
import type { KnownLease, LeaseClaim } from '../../../src/core/lease/lease-request.ts'
import type {
  StandbyConfig,
  StandbyEffect,
  StandbyFacts,
  StandbyInput,
} from '../../../src/core/standby/standby-steps.ts'
import { StandbyCore } from '../../../src/core/standby/standby.ts'
import { decodeVmRecord, type VmRecord } from '../../../src/core/vm-record.ts'

const [A, B, C] = ['a', 'b', 'c'] as [NodeId, NodeId, NodeId]
const FENCING = 3n
const CHECKPOINT = { fencing: FENCING, counter: 7 }
const NAMED: VmRecord = { state: 'running', inSync: [B], isLasting: true }
const DEPARTURE = { node: A, to: B, checkpoint: 8, stoppedAt: 0, bootId: 'boot' }
const LINK_DOWN = { type: 'link', isUp: false } as const
const MACHINE_DOWN = { type: 'machine', isDown: true, isLinkUp: false } as const
const FAULT = new Error('a fault')

function view(record: Partial<VmRecord> = {}, more: Partial<KnownLease> = {}): KnownLease {
  return { epoch: FENCING, version: 10n, holder: A, record: { ...NAMED, ...record }, ...more }
}

function leaseError(code: string): StandbyInput<string, string> {
  return { type: 'lease-error', error: Object.assign(new Error(code), { code }) }
}

/** The standby `b`, which follows `a` and has a checkpoint. */
class Standby {
  readonly core: StandbyCore<string, string>
  facts: StandbyFacts = {
    now: 100,
    unixMs: 1e12,
    checkpoint: CHECKPOINT,
    fencing: FENCING,
    isDiskWhole: true,
  }
  /** The effects of the last step. */
  effects: StandbyEffect<string, string>[] = []

  constructor(known?: KnownLease, config: Partial<StandbyConfig> = {}) {
    this.core = new StandbyCore({ vm: 'vm', self: B, ttlMs: 500, outlastsLease: true, ...config })
    this.open(FENCING)
    if (known) this.step({ type: 'lease-seen', view: known })
  }

  /** Returns the types of the effects. */
  step(input: StandbyInput<string, string>): string[] {
    this.effects = this.core.step(input, this.facts)
    return this.effects.map(({ type }) => type)
  }

  open(fencing: bigint | string): string[] {
    return this.step({ type: 'opened', channel: 'channel', purpose: `vm/vm/ram/${fencing}` })
  }

  get claim(): LeaseClaim {
    const effect = this.effects.at(-1)
    return effect?.type === 'acquire' ? effect.claim : expect.fail('it does not ask for the lease')
  }

  grant(claim = this.claim): string[] {
    return this.step({ type: 'granted', claim, lease: 'lease' })
  }

  /** Loses contact, and finds `found` in a lease that does not change. */
  refuse(found: KnownLease): this {
    expect(this.step(LINK_DOWN)).toEqual(['contact-lost', 'read'])
    expect(this.step({ type: 'read', view: found })).toEqual(['await-change'])
    expect(this.step({ type: 'watched', hasChanged: false })).toEqual(['refused'])
    return this
  }
}

describe('a channel', () => {
  it.each([FENCING - 1n, 'none'])('with the fencing epoch %s is rejected', (fencing) => {
    const standby = new Standby()
    standby.facts = { ...standby.facts, fencing: 0n }
    expect(standby.open(fencing)).toEqual(['reject'])
    expect(standby.core.state).toBe('following')
  })

  it('is rejected if the replica has seen a later epoch', () => {
    const standby = new Standby()
    standby.facts = { ...standby.facts, fencing: FENCING + 1n }
    expect(standby.open(FENCING)).toEqual(['reject'])
  })

  it('ends an attempt to take over, unless the lease is granted', () => {
    const standby = new Standby(view())
    standby.step(LINK_DOWN)
    expect(standby.open(FENCING)).toEqual(['cancel', 'follow'])
    standby.step(LINK_DOWN)
    standby.grant()
    expect(standby.open(FENCING + 5n)).toEqual(['reject'])
  })

  it('has its machine watched only under a lease that lasts', () => {
    expect(new Standby().effects).toMatchObject([{ watchesMachine: true }])
    const bestEffort = new Standby(undefined, { outputCommit: 'best-effort' })
    expect(bestEffort.effects).toMatchObject([{ watchesMachine: false }])
  })
})

describe('a standby that the known record names', () => {
  it.each<StandbyInput<string, string>>([
    LINK_DOWN,
    MACHINE_DOWN,
    { type: 'closed', reason: undefined },
    { type: 'lease-seen', view: { epoch: FENCING, version: 10n, record: NAMED } },
  ])('asks for the lease in the step of a loss: $type', (input) => {
    const standby = new Standby(view())
    expect(standby.step(input)).toEqual(['contact-lost', 'acquire'])
    expect(standby.claim.init).toMatchObject({ expectVersion: 10n, wait: true, lasts: true })
    const noted = (input.type === 'link' || input.type === 'closed') && { takenOverAt: 1e12 }
    const record = { ...NAMED, formerEpoch: '3', ...noted }
    expect(decodeVmRecord(standby.claim.init.record)).toEqual(record)
  })

  it('ends its replication before it loads the guest, and is then final', () => {
    const standby = new Standby(view())
    standby.step(LINK_DOWN)
    expect(standby.grant()).toEqual(['end-replication', 'promote', 'cancel'])
    expect(standby.step(MACHINE_DOWN)).toEqual([])
    standby.step({ type: 'promoted' })
    expect(standby.step({ type: 'failed', error: FAULT })).toEqual([])
    expect(standby.core.state).toBe('taken-over')
  })

  it('replaces a waiting request by a seizure, and keeps the time of the loss', () => {
    const standby = new Standby(view())
    standby.step(LINK_DOWN)
    expect(standby.claim.init.seize).toBe(false)
    standby.facts = { ...standby.facts, now: 300 }
    expect(standby.step(MACHINE_DOWN)).toEqual(['cancel', 'contact-lost', 'acquire'])
    expect(standby.claim.init.seize).toBe(true)
    standby.grant()
    expect(standby.effects[1]).toMatchObject({ missedAt: 100, grantedAt: 300, standbys: [] })
  })

  it('does not seize a lease that is required, or that it has not followed', () => {
    const required = new Standby(view())
    required.step({ type: 'lease-required', isOn: true })
    for (const standby of [required, new Standby(view({}, { epoch: FENCING + 1n }))]) {
      standby.step(MACHINE_DOWN)
      expect(standby.claim.init.seize).toBe(false)
    }
  })

  it('withdraws its seizure when the machine answers, and waits if the link is still down', () => {
    const standby = new Standby(view())
    standby.step(MACHINE_DOWN)
    standby.step({ type: 'machine', isDown: false, isLinkUp: false })
    expect(standby.claim.init.seize).toBe(false)
    expect(standby.step({ type: 'machine', isDown: false, isLinkUp: true })).toEqual(['cancel'])
  })

  it('takes over if a grant overtakes the cancellation', () => {
    const standby = new Standby(view())
    standby.step(LINK_DOWN)
    const { claim } = standby
    expect(standby.step({ type: 'link', isUp: true })).toEqual(['cancel'])
    expect(standby.grant(claim)).toContain('promote')
    expect(standby.core.state).toBe('promoting')
  })

  it('reads a changed lease at once, backs off from a failing server, and ends otherwise', () => {
    const standby = new Standby(view())
    standby.step(LINK_DOWN)
    expect(standby.step(leaseError('ERR_LEASE_CHANGED'))).toEqual(['read'])
    expect(standby.step(leaseError('ERR_LEASE_UNAVAILABLE'))).toEqual(['retrying', 'delay'])
    expect(standby.effects[1]).toMatchObject({ ms: RECONNECT_MS })
    standby.step({ type: 'lease-seen', view: view({}, { version: 11n }) })
    expect(standby.step({ type: 'delayed' })).toEqual(['acquire'])
    expect(standby.step(leaseError('ERR_LEASE_FULL'))).toEqual(['cancel', 'end'])
  })
})

describe('a standby that may not take over', () => {
  it.each([
    ['is not in the in-sync set', { inSync: [C] }, {}],
    ['has no complete checkpoint', {}, { checkpoint: undefined }],
    ['lacks some of the disk', {}, { isDiskWhole: false }],
  ])('says that it %s', (why, record, facts) => {
    const standby = new Standby()
    standby.facts = { ...standby.facts, ...facts }
    const message = `b ${why} of vm: it does not take over`
    expect(standby.refuse(view(record)).effects).toMatchObject([{ error: { message } }])
  })

  it('tries again when an update names it, before or after its refusal', () => {
    const waiting = new Standby()
    waiting.step(LINK_DOWN)
    waiting.step({ type: 'read', view: view({ inSync: [] }) })
    expect(waiting.step({ type: 'watched', hasChanged: true })).toEqual(['read'])
    const refused = new Standby().refuse(view({ inSync: [] }))
    expect(refused.step({ type: 'lease-seen', view: view() })).toEqual(['contact-lost', 'acquire'])
  })

  it('tries again when its checkpoint has arrived', () => {
    const standby = new Standby(view())
    standby.facts = { ...standby.facts, checkpoint: undefined }
    standby.refuse(view()).facts = { ...standby.facts, checkpoint: CHECKPOINT }
    expect(standby.step({ type: 'applied', checkpoint: CHECKPOINT })).toContain('acquire')
  })

  it.each([
    ['ERR_ENDOPHYTE_GUEST_ENDED', view({ state: 'stopped' })],
    ['ERR_ENDOPHYTE_RECORD', view({}, { record: undefined })],
  ])('ends with %s', (code, found) => {
    const standby = new Standby()
    standby.step(LINK_DOWN)
    standby.step({ type: 'read', view: found })
    expect(standby.effects).toMatchObject([{ type: 'cancel' }, { type: 'end', error: { code } }])
  })
})

describe('the target of a move', () => {
  const final = { ...CHECKPOINT, counter: DEPARTURE.checkpoint }

  it('loads the final checkpoint once, whether that or the record comes first', () => {
    const first = new Standby(view({ departure: DEPARTURE }))
    expect(first.effects).toEqual([])
    expect(first.step({ type: 'applied', checkpoint: final })).toEqual(['load-early'])
    expect(first.step({ type: 'applied', checkpoint: final })).toEqual([])
    const second = new Standby()
    second.facts = { ...second.facts, checkpoint: final }
    second.step({ type: 'lease-seen', view: view({ departure: DEPARTURE }) })
    expect(second.effects).toEqual([{ type: 'load-early' }])
    expect(second.open(FENCING)).toEqual(['reject', 'cancel', 'end'])
  })

  it('ends its replication before it asks for the lease, if the source has left', () => {
    const standby = new Standby(view({ departure: DEPARTURE }))
    const closed = { type: 'closed', reason: undefined } as const
    expect(standby.step(closed)).toEqual(['contact-lost', 'load-early'])
    expect(standby.step({ type: 'exited', error: FAULT })).toEqual([])
    standby.step({ type: 'replication-ended' })
    expect(standby.claim.init.acceptsTransfer).toBe(true)
    expect(standby.grant()).toEqual(['promote', 'cancel'])
  })

  it.each([
    [B, [C]],
    [A, []],
  ])('keeps the other standbys only after a transfer: the holder is %s', (holder, standbys) => {
    const standby = new Standby(view({ departure: DEPARTURE, inSync: [B, C] }, { holder }))
    standby.step({ type: 'closed', reason: undefined })
    standby.grant()
    expect(standby.effects[1]).toMatchObject({ standbys })
  })
})

describe('a fault', () => {
  it('of the disk ends a standby, unless it may take over', () => {
    const missing = { type: 'disk-missing', error: FAULT } as const
    expect(new Standby().step(missing)).toContain('end')
    expect(new Standby().refuse(view({ inSync: [] })).step(missing)).toContain('end')
    const contending = new Standby(view())
    contending.step(LINK_DOWN)
    expect(contending.step(missing)).toEqual([])
  })

  it('during the load keeps the standby from taking over', () => {
    const standby = new Standby(view())
    standby.step(LINK_DOWN)
    standby.grant()
    expect(standby.step({ type: 'exited', error: FAULT })).toEqual(['cancel', 'end'])
    standby.step({ type: 'promoted' })
    expect(standby.core.state).toBe('ended')
  })
})

describe('a standby that has stalled', () => {
  const STALL = { type: 'stalled', ms: 600 } as const

  function stalled(known = view()): Standby {
    const standby = new Standby(known)
    standby.step(STALL)
    expect(standby.step(LINK_DOWN)).toEqual(['contact-lost', 'patient', 'delay'])
    return standby
  }

  function at(standby: Standby, now: number, input: StandbyInput<string, string>): string[] {
    standby.facts = { ...standby.facts, now }
    return standby.step(input)
  }

  it("asks after the lease's time without a stall, and notes the takeover in the record", () => {
    const standby = stalled()
    expect(standby.effects.at(-1)).toEqual({ type: 'delay', ms: 500 })
    expect(at(standby, 600, { type: 'delayed' })).toEqual(['acquire'])
    expect(decodeVmRecord(standby.claim.init.record).takenOverAt).toBe(1e12)
  })

  it('withdraws its request at the next stall, but waits for ten minutes at most', () => {
    const standby = stalled()
    at(standby, 600, { type: 'delayed' })
    expect(at(standby, 600_000, STALL)).toEqual(['patient', 'delay'])
    expect(at(standby, 600_100, { type: 'delayed' })).toEqual(['acquire'])
    expect(at(standby, 601_000, STALL)).toEqual([])
  })

  it.each([
    [100, 25],
    [300, 60],
  ])('gives the active host time to recover from an overload of %d s: %d s', (seconds, wait) => {
    const standby = stalled()
    const start = standby.facts.now
    for (let second = 1; second <= seconds; second++) at(standby, start + 1_000 * second, STALL)
    expect(standby.step({ type: 'delayed' })).toEqual(['patient', 'delay'])
    expect(standby.effects.at(-1)).toEqual({ type: 'delay', ms: 1_000 * wait })
  })

  it.each([
    [29, 60_000],
    [31, 500],
  ])('waits %s minutes after such a takeover for %s ms', (minutes, ms) => {
    const standby = stalled(view({ takenOverAt: 1e12 - minutes * 60_000 }))
    expect(standby.effects.at(-1)).toEqual({ type: 'delay', ms })
  })

  it('acts at once on failed probes, a released lease or a move', () => {
    const { holder: _, ...released } = view({}, { version: 11n })
    const moving = view({ departure: DEPARTURE }, { version: 11n })
    expect(stalled().step(MACHINE_DOWN)).toContain('acquire')
    expect(stalled().step({ type: 'lease-seen', view: released })).toContain('acquire')
    expect(stalled().step({ type: 'lease-seen', view: moving })).toContain('acquire')
  })
})
