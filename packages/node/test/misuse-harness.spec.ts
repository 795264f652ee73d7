/** Shows that the misuse property finds each kind of fault. */
import { ABORT_OPTIONS, checkReleasedOptions, checkType } from '@mycelium/interface/arguments'
import { type AbortOptions, VolumeClosedError } from '@mycelium/interface'
import { ABORTABLE, checkMisuse, type Fixture } from '@mycelium/test-support/misuse'
import { expect, it } from 'vitest'

class Notes {
  readonly notes: string[] = []
  isClosed = false

  async add(note: string, options?: AbortOptions): Promise<void> {
    checkType('note', note, 'string')
    checkReleasedOptions('add', options, ABORT_OPTIONS)
    options?.signal?.throwIfAborted()
    if (this.isClosed) throw new VolumeClosedError('notes')
    this.notes.push(await Promise.resolve(note))
  }

  close(): void {
    this.isClosed = true
  }
}

function fixtureWith(change: (notes: Notes) => object): Fixture {
  const target = new Notes()
  Object.assign(target, change(target))
  const calls = { add: ['note', ABORTABLE] }
  return { target, calls, hangMs: 200, stored: () => [...target.notes] }
}

/** Replaces `add` with a version that first calls `before`. */
const adding =
  (before: (note: string, notes: Notes) => unknown) =>
  (notes: Notes): object => ({
    async add(note: string, options?: AbortOptions): Promise<void> {
      await before(note, notes)
      await Notes.prototype.add.call(notes, note, options)
    },
  })

it('passes an object without faults', () => checkMisuse(fixtureWith(() => ({}))))

it.each<[string, (notes: Notes) => object]>([
  ['remove is not in the table', () => ({ remove() {} })],
  ['add with 0 = 7 names no cause', adding((note) => note.trim())],
  ['add with 0 = 7 changes stored data', adding((note, { notes }) => notes.push(note))],
  ['add with 0 = 7 hangs', adding((note) => Object.is(note, 7) && new Promise(() => {}))],
  ['crashes: Error: late', adding(() => void Promise.reject(new Error('late')))],
  ['crashes: AssertionError: later', adding(() => process.nextTick(() => expect.fail('later')))],
  ['add with an unknown option is accepted', () => ({ add() {} })],
  ['add with an aborted signal does not reject', () => ({ add() {} })],
  ['add after closing changes stored data', () => ({ close() {} })],
  ['add after closing succeeds', () => ({ async add() {} })],
  ['close or stop is missing', () => ({ close: undefined, [Symbol.asyncDispose]() {} })],
])('finds that %s', async (fault, change) => {
  await expect(checkMisuse(fixtureWith(change))).rejects.toThrow(fault)
})
