import { expect, it, onTestFinished } from 'vitest'
import { PacedRequests } from '../../src/drill/paced-requests.ts'

function start(paced: PacedRequests): Promise<unknown> {
  const stopped = new AbortController()
  onTestFinished(() => stopped.abort())
  return paced.run(stopped.signal).catch((error: unknown) => error)
}

it('counts a stall for every request that was due in it', async () => {
  let now = 0
  const stall = Promise.withResolvers<void>()
  const paced = new PacedRequests(
    (number) => {
      if (number === 1) now = 3_000
      if (number === 32) stall.resolve()
      return stall.promise
    },
    () => now,
  )
  void start(paced)
  // The requests due at 0 to 900 ms have waited for more than 2 s.
  expect(await paced.take()).toEqual({ requests: 32, late: 10, longestMs: 3_000 })
  expect(await paced.take()).toEqual({ requests: 1, late: 0, longestMs: 0 })
})

it('ends with the first failure, and reports no waits for it', async () => {
  const error = new Error('closed')
  const paced = new PacedRequests(async (number) => {
    if (number === 2) await Promise.reject(error)
  })
  const ended = start(paced)
  await expect(paced.take()).rejects.toBe(error)
  expect(await ended).toBe(error)
})
