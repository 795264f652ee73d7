import { describe, expect, it } from 'vitest'
import { DrillFailedError, eachOf, until } from '../../src/drill/until.ts'

const never = new AbortController().signal

describe('until', () => {
  it('polls until nothing is missing, and returns the elapsed time', async () => {
    const missing = ['two', 'one']
    const look = () => Promise.resolve(missing.pop())
    const init = { signal: never, timeoutMs: 60_000, what: 'counting' }
    const startedAt = performance.now()
    const ms = await until(look, init)
    expect(ms).toBeGreaterThan(0)
    expect(ms).toBeLessThanOrEqual(Math.ceil(performance.now() - startedAt))
    expect(missing).toEqual([])
  })

  it('rejects on timeout, naming what was last missing', async () => {
    const waiting = until(() => Promise.resolve('a node'), {
      signal: never,
      timeoutMs: 0,
      what: 'seeing all',
    })
    await expect(waiting).rejects.toThrow(DrillFailedError)
    await expect(waiting).rejects.toThrow('seeing all took more than 0 s: a node')
  })

  it('rejects with the reason of its signal', async () => {
    const reason = new Error('enough')
    const init = { signal: AbortSignal.abort(reason), timeoutMs: 60_000, what: 'waiting' }
    await expect(until(() => Promise.resolve('all'), init)).rejects.toBe(reason)
  })
})

describe('eachOf', () => {
  it('processes all items within the concurrency limit', async () => {
    let atWork = 0
    let most = 0
    const done: number[] = []
    await eachOf([1, 2, 3, 4, 5], 2, async (item) => {
      most = Math.max(most, ++atWork)
      await Promise.resolve()
      done.push(item)
      atWork--
    })
    expect(done).toEqual([1, 2, 3, 4, 5])
    expect(most).toBe(2)
  })

  it('does nothing for an empty list', async () => {
    await eachOf([], 2, () => Promise.reject(new Error('what?')))
  })

  it('rejects with the error of a failed item', async () => {
    const failure = new Error('no')
    await expect(eachOf([1], 2, () => Promise.reject(failure))).rejects.toBe(failure)
  })
})
