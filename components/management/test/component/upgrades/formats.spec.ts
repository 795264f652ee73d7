import { expect, it } from 'vitest'
import { checkFormats } from '../../../src/component/upgrades/formats.ts'

/** The formats by major version. The installed program is 1, and 5 declares none. */
const FORMATS: Record<string, Record<string, number>> = {
  1: { log: 1 },
  2: { log: 1 },
  3: { log: 2 },
  4: { log: 2, index: 1 },
  6: { log: 1 },
  7: { log: 1 },
  8: { log: 1 },
}
const LATER_FORMATS: typeof FORMATS = { 6: { log: 2 }, 7: { log: 3, index: 1 } }

const releaseOf = (major: number) =>
  major === 1 ? undefined : { id: `${major}`, version: `${major}.0.0` }

interface Change {
  readonly from: number
  readonly to: number
  readonly former?: number
  readonly accepted?: string[]
}

function check({ from, to, former, accepted = [] }: Change): Promise<void> {
  return checkFormats(
    {
      running: releaseOf(from),
      installedVersion: '1.0.0',
      formatsOf: (release) => Promise.resolve(FORMATS[release?.id ?? 1]),
      laterFormatsOf: (release) => LATER_FORMATS[release?.id ?? 1] ?? {},
    },
    {
      release: releaseOf(to),
      former: former ? { release: releaseOf(former) } : undefined,
      accepted,
    },
    'add',
  )
}

it.each<[string, Change]>([
  ['the same formats', { from: 1, to: 2, former: 1 }],
  ['an undo with the same formats', { from: 2, to: 1 }],
  ['a newer format that is accepted', { from: 2, to: 3, former: 2, accepted: ['undo'] }],
  ['a newer format after the finish', { from: 2, to: 3 }],
  ['a newer format on a machine that has missed an upgrade', { from: 1, to: 4, former: 3 }],
  ['a program that declares nothing', { from: 4, to: 5, former: 4 }],
  ['a later format', { from: 2, to: 6, former: 2 }],
  ['further later formats', { from: 6, to: 7, former: 6 }],
  ['the undo of a later format', { from: 6, to: 2 }],
  ['the replacement of an upgrade that had a later format', { from: 6, to: 8, former: 2 }],
])('allows %s', async (_, change) => {
  await expect(check(change)).resolves.toBeUndefined()
})

it.each<[string, Change]>([
  ['3.0.0 writes what 1.0.0 cannot read (log 2)', { from: 1, to: 3, former: 1 }],
  ['4.0.0 writes what 3.0.0 cannot read (index 1)', { from: 3, to: 4, former: 3 }],
  ['1.0.0 cannot read what 4.0.0 writes (log 2, index 1)', { from: 4, to: 1, accepted: ['undo'] }],
  ['8.0.0 cannot read what 7.0.0 writes (log 3, index 1)', { from: 7, to: 8, former: 7 }],
])('refuses because %s', async (why, change) => {
  await expect(check(change)).rejects.toThrow(why)
})
