import { appendFileSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { EventStore } from '../../../src/component/history/store.ts'
import { EVENTS_PER_FILE } from '../../../src/constants.ts'
import { eventOf } from '../../event-of.ts'

const { signal } = new AbortController()

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'events-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return join(folder, 'events')
}

async function timesIn(folder: string, query: object = {}): Promise<number[]> {
  const all = { since: 0, before: Infinity, limit: 9, subjects: [], ...query }
  return (await new EventStore(folder).read(all, signal)).map(({ at }) => at)
}

it('selects by time, subject and count', async () => {
  const folder = newFolder()
  expect(await timesIn(folder)).toEqual([])
  const events = [eventOf(3), eventOf(1), eventOf(2, { subject: 'db' }), eventOf(4)]
  await new EventStore(folder).append(events, signal)
  expect(await timesIn(folder, { since: 2, before: 4 })).toEqual([2, 3])
  expect(await timesIn(folder, { subjects: ['db'] })).toEqual([2])
  expect(await timesIn(folder, { limit: 2 })).toEqual([3, 4])
  expect(statSync(join(folder, 'history.jsonl')).mode & 0o777).toBe(0o600)
})

it('loses only the event that a power failure has cut off', async () => {
  const folder = newFolder()
  await new EventStore(folder).append([eventOf(1)], signal)
  appendFileSync(join(folder, 'history.jsonl'), `\n{"id":"2","at${'\0'.repeat(200_000)}`)
  await new EventStore(folder).append([eventOf(3)], signal)
  expect(await timesIn(folder)).toEqual([1, 3])
})

it('drops the older file when the newer one is full, also across restarts', async () => {
  const folder = newFolder()
  const many = Array.from({ length: EVENTS_PER_FILE - 1 }, () => eventOf(9))
  for (const events of [[eventOf(1)], many, [eventOf(2)], many])
    await new EventStore(folder).append(events, signal)
  expect(await timesIn(folder, { before: 9 })).toEqual([1, 2])
  await new EventStore(folder).append([eventOf(3)], signal)
  expect(await timesIn(folder, { before: 9 })).toEqual([2, 3])
})
