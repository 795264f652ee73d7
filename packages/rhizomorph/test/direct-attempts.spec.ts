/** Tests when failed direct connection attempts allow the fallback to be tried. */
import { createVirtualClock, type VirtualClock } from '@mycelium/simulator'
import { describe, expect, it } from 'vitest'
import { DirectAttempts, FAILED_MAX } from '../src/direct-attempts.ts'

const PATIENCE_MS = 1_000
const { signal } = new AbortController()

/** A connection attempt whose outcome the test decides. */
interface Attempt extends PromiseWithResolvers<string> {
  readonly made: Promise<string>
}

class Rig {
  readonly clock: VirtualClock = createVirtualClock()
  readonly attempts: DirectAttempts = new DirectAttempts(this.clock, PATIENCE_MS)

  begin(address: string, ends: AbortSignal = signal): Attempt {
    const decision = Promise.withResolvers<string>()
    const made = this.attempts.make(address, async () => await decision.promise, ends)
    made.catch(() => {}) // The test checks only what other callers see.
    return { ...decision, made }
  }

  async fail(address: string): Promise<void> {
    const { reject, made } = this.begin(address)
    reject(new Error('refused'))
    await made.catch(() => {})
  }

  /** Returns true if the fallback may be tried now. */
  async isTurn(...addresses: string[]): Promise<boolean> {
    const ends = new AbortController()
    const turn = this.attempts
      .allFailed(() => addresses, ends.signal)
      .then(
        () => true,
        () => false,
      )
    ends.abort(new Error('only a look'))
    return await turn
  }
}

describe('direct connection attempts', () => {
  it('yield to the fallback when all of them have failed', async () => {
    const rig = new Rig()
    const [one, other] = [rig.begin('one'), rig.begin('other')]
    const turn = rig.attempts.allFailed(() => ['one', 'other'], signal)
    one.reject(new Error('refused'))
    await one.made.catch(() => {})
    expect(await rig.isTurn('one', 'other')).toBe(false)
    other.reject(new Error('refused'))
    await turn
    expect(await rig.isTurn('one', 'other')).toBe(true)
    expect(await rig.isTurn()).toBe(true)
  })

  it('suppress the fallback once one of them succeeds', async () => {
    const rig = new Rig()
    await rig.fail('one')
    await rig.fail('other')
    const one = rig.begin('one')
    // The earlier failure counts until this attempt succeeds.
    expect(await rig.isTurn('one', 'other')).toBe(true)
    one.resolve('connected')
    expect(await one.made).toBe('connected')
    expect(await rig.isTurn('one', 'other')).toBe(false)
    const turn = rig.attempts.allFailed(() => ['one', 'other'], signal)
    const again = rig.begin('one')
    again.resolve('connected')
    await expect(turn).rejects.toThrow('one can be reached directly')
  })

  it('count as failed after a timeout, but may still succeed', async () => {
    const rig = new Rig()
    const slow = rig.begin('slow')
    await rig.clock.advance(PATIENCE_MS - 1)
    expect(await rig.isTurn('slow')).toBe(false)
    await rig.clock.advance(1)
    expect(await rig.isTurn('slow')).toBe(true)
    slow.resolve('connected')
    await slow.made
    expect(await rig.isTurn('slow')).toBe(false)
    expect(rig.clock.pendingCount).toBe(0)
  })

  it('record no result once they are aborted', async () => {
    const rig = new Rig()
    const ends = new AbortController()
    const { reject, made } = rig.begin('one', ends.signal)
    ends.abort()
    reject(new Error('aborted'))
    await made.catch(() => {})
    expect(await rig.isTurn('one')).toBe(false)
  })

  it('are evicted above the limit, oldest first', async () => {
    const rig = new Rig()
    for (let index = 0; index <= FAILED_MAX; index++) await rig.fail(`${index}`)
    expect(await rig.isTurn('0')).toBe(false)
    expect(await rig.isTurn('1', `${FAILED_MAX}`)).toBe(true)
  })
})
