import { readFileSync } from 'node:fs'
import { CodedError } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { DEPTH_MAX, TREE_ENTRIES_MAX } from '../src/core/file-tree.ts'
import { DOCUMENT_BYTES_MAX, LAYERS_MAX } from '../src/core/oci.ts'
import { IMAGES_MAX } from '../src/core/store-manifest.ts'
import { UNPACK_FREE_BYTES, UNPACK_RATIO_MAX } from '../src/core/unpack-budget.ts'
import { EXTENTS_MAX } from '../src/core/vmdk.ts'
import { CONVERT_MEMORY_BYTES, CONVERT_SECONDS } from '../src/import/confined.ts'
import { MEMBERS_MAX, OVF_BYTES_MAX } from '../src/import/disk-archive.ts'
import { DOCUMENTS_MAX } from '../src/import/image-search.ts'
import { WRAPPINGS_MAX } from '../src/import/own-loader.ts'
import { DISK_BYTES_MAX } from '../src/import/workspace.ts'
import * as images from '../src/index.ts'
import { REDIRECTS_MAX } from '../src/pull/http.ts'
import { SILENCE_MS_DEFAULT, TRIES_MAX } from '../src/pull/pull.ts'
import { QUOTA_BYTES_DEFAULT } from '../src/store/store.ts'

const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')
const grouped = (value: number): string => value.toLocaleString('en')

it('errors, exports and the README table agree', () => {
  const cause = new Error('underneath')
  const errors = [
    new images.ImageRefusedError('/a', 'it is not a file', { cause }),
    new images.ImagePullError({ image: 'a', problem: 'login', reason: 'why' }, { cause }),
    new images.StoreFullError({ neededBytes: 2, freeBytes: 1 }, { cause }),
    new images.ImageExistsError('redis', { cause }),
    new images.ImageMissingError('redis', { cause }),
    new images.StoreLockedError('/a', { cause }),
    new images.StoreDamagedError('/a', { cause }),
    new images.StoreClosedError({ cause }),
    new images.GuestImageError({ reason: 'why', fix: 'do this' }, { cause }),
    new images.NoCompilerError({ compiler: 'cc', packageName: 'gcc' }, { cause }),
  ]
  const rows = [...readme.matchAll(/^\| `(ERR_\w+)` \| `(\w+)` \|/gm)].map(([, ...row]) => row)
  expect(rows).toEqual(errors.map(({ code, name }) => [code, name]))
  const classes = Object.keys(images).filter((name) => name.endsWith('Error'))
  expect(classes.toSorted()).toEqual(errors.map(({ name }) => name).toSorted())
  for (const error of errors) {
    expect(error).toBeInstanceOf(CodedError)
    expect(error.message).toMatch(/^.{10,}$/)
    expect(error.cause).toBe(cause)
  }
})

it('all functions are in the README table', () => {
  const [, api = ''] = readme.split('\n## API\n')
  for (const [name, value] of Object.entries(images)) {
    if (typeof value === 'function' && !name.endsWith('Error')) expect(api).toContain(`\`${name}(`)
  }
})

it('the limits in the README match the constants', () => {
  const [, chapter = ''] = readme.split('\n## Limits\n')
  const [table = ''] = chapter.split('\n## ')
  const bounds = [...table.matchAll(/^\| .+ \| (.+) \|$/gm)].slice(2).map(([, bound]) => bound)
  expect(bounds).toEqual([
    grouped(IMAGES_MAX),
    `\`quotaBytes\`, ${QUOTA_BYTES_DEFAULT / 2 ** 30} GiB by default`,
    `${grouped(TREE_ENTRIES_MAX)}, in directories ${DEPTH_MAX} deep`,
    `${LAYERS_MAX}`,
    'the free quota, and ' +
      `${UNPACK_RATIO_MAX} times its size, beyond ${UNPACK_FREE_BYTES / 2 ** 20} MiB`,
    `${DOCUMENTS_MAX} that are read, ${DOCUMENT_BYTES_MAX / 2 ** 20} MiB each`,
    `\`bytesMax\`, ${QUOTA_BYTES_DEFAULT / 2 ** 30} GiB by default`,
    `${TRIES_MAX} tries, each with ${REDIRECTS_MAX} redirects ` +
      `and ${SILENCE_MS_DEFAULT / 1_000} s of silence`,
    `${CONVERT_MEMORY_BYTES / 2 ** 30} GiB of memory, ${CONVERT_SECONDS} s of CPU time`,
    `${grouped(DISK_BYTES_MAX / 2 ** 30)} GiB, in ${EXTENTS_MAX} extents`,
    `${WRAPPINGS_MAX} deep, ${grouped(MEMBERS_MAX)} entries, ` +
      `an OVF of ${OVF_BYTES_MAX / 2 ** 20} MiB`,
  ])
})
