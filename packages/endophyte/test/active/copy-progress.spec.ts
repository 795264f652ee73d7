import type { NodeId } from '@mycelium/interface'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { CopyProgress } from '../../src/active/copy-progress.ts'

it('counts the disk and then the memory, never backwards, until it is in sync', async () => {
  const clock = createVirtualClock()
  const id = 'standby' as NodeId
  const told: (number | undefined)[] = []
  const progress = new CopyProgress(
    { clock, signal: new AbortController().signal, emit: (_, { percent }) => told.push(percent) },
    { remote: id, state: 'open' },
  )
  for (const fraction of [0.5, 0.501, 1]) progress.diskCopied(fraction)
  const missing = [900, 300, 600, 0]
  const standbys = () => {
    const missingPages = missing.shift()
    const phase = missingPages === undefined ? 'in-sync' : 'filling'
    return [{ id, phase, missingPages: missingPages ?? 0 }] as never
  }
  const following = progress.followMemory({ standbys })
  await clock.advance(10_000)
  await following
  expect(told).toEqual([45, 90, 96, 99, undefined])
})
