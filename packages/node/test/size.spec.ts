import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'

/** The node only composes. If it outgrows this limit, move a feature to a component. */
const LINES_MAX = 6_500

it('the sources of the node stay within their limit', () => {
  const files = globSync(join(import.meta.dirname, '../src/**/*.ts'))
  const lines = files.flatMap((file) => readFileSync(file, 'utf8').match(/\n/g) ?? [])
  expect(files).not.toEqual([])
  expect(lines.length).toBeLessThanOrEqual(LINES_MAX)
})
