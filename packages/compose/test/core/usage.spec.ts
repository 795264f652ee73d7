import { expect, it } from 'vitest'
import { type DiskUsage, parseProbe, usageText, usageWarnings } from '../../src/core/usage.ts'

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

it('leaves the reserve out of the totals, and shows a separate disk for volumes', () => {
  const usage = { ...parseProbe(PROBE), imagesBytes: 300 * MIB }
  expect(usage.disk).toMatchObject({ usedInodes: 100, totalInodes: 900, reserveBytes: 32 * MIB })
  expect(usageText(usage)).toBe(
    'disk: 1000 MiB of 2.0 GiB (50 %), of which images 300 MiB; ' +
      'volumes: 470 MiB of 470 MiB (100 %); memory: 100 MiB of 500 MiB (20 %)',
  )
  expect(usageWarnings('shop', usage)).toEqual([
    expect.stringMatching(/^The disk of its volumes is 100 % full/),
  ])
})

it('reports nothing that the probe has not measured', () => {
  expect(() => parseProbe(PROBE.slice(1))).toThrow('does not report /disk')
  expect(() => parseProbe(PROBE.slice(0, -1))).toThrow('does not report MemAvailable')
})

it('warns from 80 %, with a remedy', () => {
  const warnings = (disk: Partial<DiskUsage>, usedBytes = 79): string =>
    usageWarnings('shop', {
      disk: {
        ...{ usedBytes: 79, totalBytes: 100, usedInodes: 79, totalInodes: 100, reserveBytes: 1 },
        ...disk,
      },
      imagesBytes: 0,
      memory: { usedBytes, totalBytes: 100 },
    }).join('\n')
  expect(warnings({ reserveBytes: 0 })).toBe('')
  expect(warnings({ usedBytes: 80 })).toMatch(/^Its disk is 80 % full.*--disk.*$/)
  expect(warnings({ usedInodes: 80 })).toMatch(/^Its disk has 80 % of the files/)
  expect(warnings({ usedBytes: 80, reserveBytes: 0 })).toMatch(/update shop --only system$/)
  expect(warnings({}, 80)).toMatch(/^Its memory is 80 % full.*--memory/)
})
