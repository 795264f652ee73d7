import { getEventListeners } from 'node:events'
import { expect, it } from 'vitest'
import { PendingRequests } from '../src/pending-requests.ts'

it('a response settles its own request, once', async () => {
  const pending = new PendingRequests<number, string>()
  const { signal } = new AbortController()
  const responses = Promise.all([pending.wait(1, signal), pending.wait(2, signal)])
  for (const id of [3, 2, 1]) pending.resolve(id, `to ${id}`)
  expect(pending.reject(1, new Error('late'))).toBe(false)
  expect(await responses).toEqual(['to 1', 'to 2'])
  expect([pending.size, getEventListeners(signal, 'abort')]).toEqual([0, []])
})

it('an abort and a broken connection remove only their requests', async () => {
  const pending = new PendingRequests<number, string, 'near' | 'far'>()
  const stop = new AbortController()
  const ends = Promise.allSettled([
    pending.wait(1, stop.signal, 'near'),
    pending.wait(2, undefined, 'far'),
  ])
  void pending.wait(3, undefined, 'near')
  const lost = new Error('lost')
  stop.abort('stopped')
  pending.rejectEach((note) => note === 'far' && lost)
  expect([1, 2, 3].map((id) => pending.noteOf(id))).toEqual([undefined, undefined, 'near'])
  expect(await ends).toMatchObject([{ reason: 'stopped' }, { reason: lost }])
})
