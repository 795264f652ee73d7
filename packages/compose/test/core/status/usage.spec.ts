import { expect, it } from 'vitest'
import { noteOf, troublesOf } from '../../../src/core/status/troubles.ts'
import {
  type DiskUsage,
  parseProbe,
  shortagesOf,
  usageText,
  usageWarnings,
} from '../../../src/core/status/usage.ts'

const MIB = 2 ** 20
const PROBE = [
  '/disk 1048576 2048 1048 1032 1000 900',
  '/volumes 1048576 500 30 14 1000 900',
  'device/disk 65024',
  'device/volumes 65056',
  `/reserve/data:   ${32 * MIB}          100`,
  `/reserve/scratch:   ${48 * MIB}          100`,
  'MemTotal:         512000 kB',
  'MemAvailable:     409600 kB',
]

/** Returns the notes of `ps`. */
function notesOf(usage: Parameters<typeof usageWarnings>[1]): string[] {
  const shortages = shortagesOf({ ...usage, silentShares: {} }, [])
  return [...troublesOf({ name: 'shop', shortages }).map(noteOf), ...usageWarnings('shop', usage)]
}

it('leaves the reserve out of the totals, and shows a separate disk for volumes', () => {
  const usage = { ...parseProbe(PROBE), imagesBytes: 300 * MIB }
  expect(usage.disk).toMatchObject({ usedInodes: 100, totalInodes: 900, reserveBytes: 32 * MIB })
  expect(usageText(usage)).toBe(
    'disk: 1000 MiB of 2.0 GiB (50 %), of which images 300 MiB; ' +
      'volumes: 470 MiB of 470 MiB (100 %); memory: 100 MiB of 500 MiB (20 %)',
  )
  expect(notesOf(usage)).toEqual([
    expect.stringMatching(/^The disk of its volumes is 100 % full/),
    expect.stringMatching(/mycelium data volumes shop$/),
  ])
})

it('reports nothing that the probe has not measured', () => {
  expect(() => parseProbe(PROBE.slice(1))).toThrow('does not report /disk')
  expect(() => parseProbe(PROBE.slice(0, -1))).toThrow('does not report MemAvailable')
})

it('warns from 80 %, with a remedy', () => {
  const warnings = (disk: Partial<DiskUsage>, usedBytes = 79): string =>
    notesOf({
      disk: {
        ...{ usedBytes: 790 * MIB, totalBytes: 1_000 * MIB, reserveBytes: 1 },
        ...{ usedInodes: 790, totalInodes: 1_000 },
        ...disk,
      },
      imagesBytes: 0,
      memory: { usedBytes, totalBytes: 100 },
    }).join('\n')
  expect(warnings({ reserveBytes: 0 })).toBe('')
  expect(warnings({ usedBytes: 800 * MIB })).toMatch(
    /^Its disk is 80 % full.*--disk.*\n.*volumes shop$/,
  )
  expect(warnings({ usedInodes: 800 })).toMatch(/^Its disk has 80 % of the files/)
  expect(warnings({ usedBytes: 800 * MIB, reserveBytes: 0 })).toMatch(/update shop --only system$/)
  expect(warnings({}, 80)).toMatch(/^Its memory is 80 % full.*--memory/)
})
