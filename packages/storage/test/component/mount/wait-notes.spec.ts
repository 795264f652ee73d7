import { expect, onTestFinished, test, vi } from 'vitest'
import type { VolumeView } from '../../../src/component/commands.ts'
import { withWaitNotes } from '../../../src/component/mount/wait-notes.ts'

async function notesAfter(ms: number, view?: Partial<VolumeView>): Promise<string[]> {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const notes: string[] = []
  const show = () => new Promise<VolumeView>((resolve) => view && resolve(view as VolumeView))
  const note = (line: string): void => void notes.push(line)
  await withWaitNotes({ name: 'web', show, note }, () => vi.advanceTimersByTimeAsync(ms))
  await vi.advanceTimersByTimeAsync(10_000)
  return notes
}

test.for<[Partial<VolumeView> | undefined, string]>([
  [{ state: 'waiting', message: 'a disk is full', usedOn: 'a' }, 'a disk is full'],
  [{ state: 'healthy', usedOn: 'b' }, 'b holds it'],
  [{ state: 'healthy', usedOn: 'a', isOpening: true }, 'it is being opened'],
  [undefined, 'its nodes have not answered yet'],
])('a mount of %j reports once, within 2 s: %s', async ([view, cause]) => {
  for (const ms of [2_000, 20_000])
    expect(await notesAfter(ms, view)).toEqual([`Waiting for volume web: ${cause}`])
})

test('a quick mount reports nothing', async () => {
  expect(await notesAfter(900, { state: 'healthy' })).toEqual([])
})
