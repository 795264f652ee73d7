import type { FencingLease } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { LeasedVolume } from '../../../src/component/leases/leased-volume.ts'

async function openVolume() {
  const lost = new AbortController()
  const logged: unknown[] = []
  const release = async (): Promise<void> => lost.abort(new Error('it was released'))
  const leased = new LeasedVolume({
    closeMs: 0,
    logger: { log: (...line) => void logged.push(line) },
    acquire: async () => ({ name: 'data', lost: lost.signal, release }) as FencingLease,
    open: async () => ({ [Symbol.asyncDispose]: async () => {} }),
  })
  await leased.opened
  return { leased, lost, logged }
}

it('closes a volume that loses its lease, and logs why', async () => {
  const { leased, lost, logged } = await openVolume()
  lost.abort(new Error('it expired'))
  await leased.ended
  expect(logged).toEqual([
    [
      'warn',
      'a volume has lost its lease, and is closed',
      { lease: 'data', why: 'Error: it expired' },
    ],
  ])
})

it('logs nothing when it releases the lease itself', async () => {
  const { leased, lost, logged } = await openVolume()
  await leased.end()
  expect([lost.signal.aborted, logged]).toEqual([true, []])
})
