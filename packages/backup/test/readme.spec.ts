import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { DISK_BYTES_MAX, FAULTS_MAX, KEYS_MAX, MANIFEST_BYTES_MAX } from '../src/constants.ts'
import { ENTRIES_MAX } from '../src/ext4/directory.ts'
import * as backup from '../src/index.ts'

const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')

it('the README lists every export, with the codes of the errors', () => {
  for (const [name, value] of Object.entries(backup))
    expect(readme).toContain(
      'kind' in value ? `| \`${value.kind.code}\` | \`${name}\` |` : `| \`${name}(`,
    )
})

it('the limits in the README match the constants', () => {
  expect(readme).toContain(`| size of a disk | ${DISK_BYTES_MAX / 2 ** 40} TiB |`)
  expect(readme).toContain(`| manifest | ${MANIFEST_BYTES_MAX / 2 ** 20} MiB |`)
  expect(readme).toContain(`| key files that are tried | ${KEYS_MAX} |`)
  expect(readme).toContain(`| faults that a check describes | ${FAULTS_MAX} |`)
  expect(readme).toContain(`or an extracted tree | ${ENTRIES_MAX} |`)
})
