/**
 * usage: person.ts STACK ADDRESS
 *
 * Uses a stack until its input ends, and a little longer. It prints a line once it is under way,
 * and fails if a request fails or a note is lost.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import type { StackName } from './stacks.ts'
import { documents } from './uses/documents.ts'
import { blog, calendar, git, home, java, monitor } from './uses/web-uses.ts'

const NOTES_BEFORE = 3
const NOTES_AFTER = 5
/** The lists of the applications have room for 100 notes. */
const NOTES_MAX = 100
const PAUSE_MS = 200
const PATIENCE_MS = 900_000

const [name, address = ''] = process.argv.slice(2)
const use = { blog, calendar, documents, git, home, java, monitor }[name as StackName](address)

async function retry(attempt: () => Promise<unknown>): Promise<void> {
  for (const until = Date.now() + PATIENCE_MS; Date.now() < until; await setTimeout(1_000)) {
    if (
      await attempt().then(
        () => true,
        () => false,
      )
    )
      return
  }
  await attempt()
}

const notes: string[] = []
let longestMs = 0
async function addNote(): Promise<void> {
  const [note, since] = [`note${notes.length}x`, performance.now()]
  await use.add(note)
  notes.push(note)
  longestMs = Math.max(longestMs, performance.now() - since)
  await setTimeout(PAUSE_MS)
}

await retry(() => use.check())
await use.setUp?.()
// What was set up may take a moment to work, so the first note is repeated until it is listed.
await retry(async () => {
  await use.add('first').catch(() => {})
  assert.match(await use.list(['first']), /first/)
})
while (notes.length < NOTES_BEFORE) await addNote()
console.log('under way')
longestMs = 0
const ended = once(process.stdin.resume(), 'end')
while (!process.stdin.readableEnded && notes.length < NOTES_MAX / 2) await addNote()
await ended
for (let count = 0; count < NOTES_AFTER; count++) await addNote()
await retry(async () => {
  const listed = await use.list(notes)
  assert.deepEqual(
    notes.filter((note) => !listed.includes(note)),
    [],
  )
})
console.log(`${notes.length} notes are kept, and the slowest took ${longestMs.toFixed(0)} ms`)
process.exit(0)
