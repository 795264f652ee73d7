import { readFileSync } from 'node:fs'
import { CodedError, VOLUME_OPERATIONS_MAX } from '@mycelium/interface'
import { expect, it } from 'vitest'
import * as constants from '../src/constants.ts'
import * as volume from '../src/index.ts'

const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')

it('errors, exports and the README table match', () => {
  const errors = [
    new volume.VolumeLockedError('/a'),
    new volume.VolumeNotFoundError('/a'),
    new volume.VolumeFormatError('/a', 'why', { cause: new Error('EIO') }),
    new volume.SnapshotExistsError('a', 'b'),
    new volume.SnapshotNotFoundError('a', 'b'),
  ]
  const rows = [...readme.matchAll(/^\| `(ERR_\w+)` \| `(\w+)` \|/gm)].map(([, ...row]) => row)
  expect(rows).toEqual(errors.map(({ code, name }) => [code, name]))
  const classes = Object.keys(volume).filter((name) => name.endsWith('Error'))
  expect(classes.toSorted()).toEqual(errors.map(({ name }) => name).toSorted())
  for (const error of errors) expect(error).toBeInstanceOf(CodedError)
})

it('all exports and limits are in the README tables', () => {
  const [, api = ''] = readme.split('\n## API\n')
  for (const name of Object.keys(volume)) {
    if (!name.endsWith('Error')) expect(api).toContain(`\`${name}(`)
  }
  const { HOLE_BYTES_MIN, PAGE_BYTES, QUIET_MS, REGIONS_MAX } = constants
  expect(api).toContain(`| operations at once | ${VOLUME_OPERATIONS_MAX} |`)
  expect(api).toContain(`| memory for checksums | ${(REGIONS_MAX * PAGE_BYTES) / 2 ** 20} MiB`)
  expect(api).toContain(`given back to the filesystem | ${HOLE_BYTES_MIN / 2 ** 20} MiB |`)
  expect(api).toContain(`| snapshots of a volume | ${constants.SNAPSHOTS_MAX} |`)
  expect(api).toContain(`for ${QUIET_MS / 1e3} seconds`)
})
