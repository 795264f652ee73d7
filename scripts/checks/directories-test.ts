/** Checks that the large packages stay easy to search. Prints TAP. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { test } from 'node:test'
import { packagePath } from '../../test-support/package-paths.ts'
import { root } from '../../test-support/system.ts'

const LARGE_PACKAGES = ['component', 'compose', 'endophyte', 'spores', 'storage', 'vms']
const FILES_MAX = 30

for (const name of LARGE_PACKAGES) {
  const directory = join(root, packagePath(name))

  test(`${name} has a map, and at most ${FILES_MAX} files in a directory of its sources`, () => {
    assert.match(readFileSync(join(directory, 'README.md'), 'utf8'), /^## Map$/m)
    const entries = readdirSync(join(directory, 'src'), { recursive: true, withFileTypes: true })
    const files = entries.filter((entry) => entry.isFile())
    const crowded = [...Map.groupBy(files, ({ parentPath }) => relative(root, parentPath))]
      .filter(([, inside]) => inside.length > FILES_MAX)
      .map(([path, inside]) => `${path} has ${inside.length} files`)
    assert.deepEqual(crowded, [])
  })
}
