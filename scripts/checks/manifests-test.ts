/** Checks what the manifests of the published packages promise to those who install them; TAP. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { root } from '../../test-support/system.ts'

interface Manifest {
  readonly name: string
  readonly scripts?: Readonly<Record<string, string>>
  readonly dependencies?: Readonly<Record<string, string>>
}
const manifests = globSync('packages/*/package.json', { cwd: root })
  .sort()
  .map((file) => JSON.parse(readFileSync(join(root, file), 'utf8')) as Manifest)

test('dependencies are ranges: of an exact version a program may get a second copy', () => {
  const exact = manifests.flatMap(({ name, dependencies = {} }) =>
    Object.entries(dependencies)
      .filter(([, range]) => !/^(?:\^|workspace:\^)/.test(range))
      .map(([dependency, range]) => `${name} on ${dependency} ${range}`),
  )
  assert.deepEqual(exact, [])
})

test('each package is built before it is packed', () => {
  const unbuilt = manifests.filter(
    ({ scripts }) => scripts?.['prepack'] !== 'exec sh ../../scripts/prepack.sh',
  )
  assert.deepEqual(
    unbuilt.map(({ name }) => name),
    [],
  )
})

test('the root, which git gives to others, depends on nothing that npm would install first', () => {
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as object
  assert.deepEqual(
    Object.keys(manifest).filter((key) => /dependencies|workspaces/i.test(key)),
    [],
  )
})
