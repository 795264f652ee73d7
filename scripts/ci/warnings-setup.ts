/**
 * Setup for system tests: a test of the node fails if one of our libraries warns of its caller,
 * such as of an unknown option. An operator would see that warning, and could not act on it.
 */
import { randomUUID } from 'node:crypto'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { afterAll, expect } from 'vitest'

const CODE = /MYCELIUM_(?:UNKNOWN_OPTION|MISUSE)/
/** The tests of libraries are left out, because some misuse them on purpose. */
const TEST_OF_NODE = /^(?:e2e|components|packages\/(?:node|component|[^/]+\/test\/component))\//
const CODE_OF_NODE =
  /\/(?:components\/[^/]+|packages\/(?:node|component))\/src\/|\/src\/component\//

if (TEST_OF_NODE.test(relative('.', expect.getState().testPath ?? ''))) {
  // Daemons inherit the variable, and pass it on to their host processes and workers.
  const file = join(tmpdir(), `mycelium-warnings-${randomUUID()}`)
  process.env['NODE_REDIRECT_WARNINGS'] = file
  // Other daemons run in this process.
  const warnings: string[] = []
  const note = ({ code = '', stack = '' }: NodeJS.ErrnoException): void => {
    if (CODE.test(code) && CODE_OF_NODE.test(stack)) warnings.push(stack)
  }
  process.on('warning', note)

  afterAll(() => {
    process.off('warning', note)
    delete process.env['NODE_REDIRECT_WARNINGS']
    const redirected = existsSync(file) ? readFileSync(file, 'utf8') : ''
    rmSync(file, { force: true })
    process.stderr.write(redirected)
    warnings.push(...redirected.split('\n').filter((line) => CODE.test(line)))
    expect(warnings, 'the warnings of libraries').toEqual([])
  })
}
