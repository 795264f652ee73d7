import type { NodeId } from '@mycelium/interface'
import { describe, expect, it } from 'vitest'
import {
  type CheckResult,
  DISK_WAIT_MS_MAX,
  PROBATION_MS,
  STANDBY_WAIT_MS_MAX,
  type StallConfig,
  StallCore,
  type StallEffect,
  type StallFacts,
  TICK_MS,
} from '../../../src/core/active/stalls.ts'

const B = 'b' as NodeId
const OWES = { owing: new Map([[B, 7]]) }
const HUNG = { diskWaitsSince: 1 }

/** An active host whose standby `b` is in sync. */
class Host {
  readonly core: StallCore
  /** How the standby answers checks. Without a result, they wait. */
  result: CheckResult | undefined
  #now = 0
  #isAsked = false

  constructor(config: Partial<StallConfig> = {}) {
    this.core = new StallCore({ mustHold: false, isBestEffort: false, ...config })
  }

  /** Ticks now and for `ms`, and returns all effects other than checks. */
  pass(ms: number, given: Partial<StallFacts> = {}): StallEffect[] {
    const usual = { isLeaseInTime: true, peers: [B], successors: [B], diskWaitsSince: undefined }
    const effects: StallEffect[] = []
    for (const end = this.#now + ms; this.#now <= end; this.#now += TICK_MS) {
      const facts = { ...usual, owing: new Map(), ...given, now: this.#now }
      const ticked = this.core.step({ type: 'tick' }, facts)
      this.#isAsked ||= ticked.some(({ type }) => type === 'check')
      effects.push(...ticked.filter(({ type }) => type !== 'check'))
      if (!this.#isAsked || this.result === undefined) continue
      this.#isAsked = false
      effects.push(...this.core.step({ type: 'checked', peer: B, result: this.result }, facts))
    }
    return effects
  }
}

function afterDrop(config?: Partial<StallConfig>): Host {
  const host = new Host(config)
  const successors = [B, 'c' as NodeId]
  expect(host.pass(STANDBY_WAIT_MS_MAX, { ...OWES, successors })).toMatchObject([{ type: 'drop' }])
  return host
}

describe('a standby that keeps the guest waiting', () => {
  it('is dropped after 5 s without progress, once the lease is in time', () => {
    const host = new Host()
    expect(host.pass(STANDBY_WAIT_MS_MAX - TICK_MS, { owing: new Map([[B, 6]]) })).toEqual([])
    expect(host.pass(STANDBY_WAIT_MS_MAX - TICK_MS, OWES)).toEqual([])
    expect(host.pass(60_000, { ...OWES, isLeaseInTime: false })).toEqual([])
    expect(host.pass(0, OWES)).toEqual([{ type: 'drop', peer: B, probationMs: PROBATION_MS }])
  })

  it.each([
    ['passed', []],
    ['failed', [{ type: 'drop' }]],
    ['unsupported', [{ type: 'drop' }]],
  ] as const)('stays on a slow link only if it passes its checks: %s', (result, effects) => {
    const host = Object.assign(new Host(), { result })
    expect(host.pass(2 * STANDBY_WAIT_MS_MAX, OWES)).toMatchObject(effects)
  })
})

describe('a standby that was dropped', () => {
  const READMIT = [{ type: 'readmit', peer: B }]

  it.each(['passed', 'unsupported'] as const)('returns after 10 s of checks: %s', (result) => {
    const host: Host = Object.assign(afterDrop(), { result })
    expect(host.pass(PROBATION_MS - 1_000)).toEqual([])
    host.result = 'failed'
    expect(host.pass(1_000)).toEqual([])
    host.result = result
    expect(host.pass(PROBATION_MS - 1_000)).toEqual([])
    expect(host.pass(2_000)).toEqual(READMIT)
    expect(host.core.isWatching).toBe(false)
  })

  it('stays out for twice as long after each drop within an hour, up to a limit', () => {
    const host = new Host()
    const drop = (): number => {
      host.result = undefined
      const [effect] = host.pass(STANDBY_WAIT_MS_MAX, OWES)
      const ms = effect?.type === 'drop' ? effect.probationMs : 0
      host.result = 'passed'
      expect(host.pass(ms + 3_000)).toEqual(READMIT)
      return ms / 1_000
    }
    expect(Array.from({ length: 8 }, drop)).toEqual([10, 20, 40, 80, 160, 320, 640, 640])
    host.pass(3_600_000)
    expect(drop()).toBe(10)
  })

  it('returns after one check if output waits for it', () => {
    const host = Object.assign(afterDrop({ mustHold: true }), { result: 'passed' })
    expect(host.pass(3_000)).toEqual([])
    expect(host.pass(0, { successors: [] })).toEqual(READMIT)
  })

  it('is forgotten a minute after it has ceased to be a peer', () => {
    const host = afterDrop()
    expect(host.pass(59_000, { peers: [] })).toEqual([])
    expect(host.pass(1_000, { peers: [] })).toEqual(READMIT)
  })
})

describe('a host whose disk hangs', () => {
  const FOUND = { type: 'disk', isHung: true }

  it('hands over after 10 s without progress', () => {
    const host = Object.assign(new Host(), { result: 'passed' })
    expect(host.pass(DISK_WAIT_MS_MAX - TICK_MS, { diskWaitsSince: 0 })).toEqual([])
    expect(host.pass(DISK_WAIT_MS_MAX, HUNG)).toEqual([FOUND, { type: 'hand-over' }])
  })

  it.each<[string, Partial<StallConfig>, CheckResult, Partial<StallFacts>]>([
    ['its output is best effort', { isBestEffort: true }, 'passed', {}],
    ['its lease is late', {}, 'passed', { isLeaseInTime: false }],
    ['no standby may take over', {}, 'passed', { successors: [] }],
    ["the standby's disk fails", {}, 'failed', {}],
    ['the standby knows no checks', {}, 'unsupported', {}],
  ])('stays if %s', (_, config, result, facts) => {
    const host = Object.assign(new Host(config), { result })
    expect(host.pass(60_000, { ...HUNG, ...facts })).toEqual([FOUND])
    expect(host.pass(0)).toEqual([{ type: 'disk', isHung: false }])
  })
})
