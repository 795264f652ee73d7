/** Checks the manifests of the published packages. Prints TAP. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { root } from '../../test-support/system.ts'
import { published, shortName } from '../release/tarballs.ts'

const read = (file: string): string => readFileSync(join(root, file), 'utf8')

test('dependencies are ranges: of an exact version a program may get a second copy', () => {
  const exact = published.flatMap(({ name, dependencies = {} }) =>
    Object.entries(dependencies)
      .filter(([, range]) => !/^(?:\^|workspace:\^)/.test(range))
      .map(([dependency, range]) => `${name} on ${dependency} ${range}`),
  )
  assert.deepEqual(exact, [])
})

test('each package is built before it is packed', () => {
  const unbuilt = published.filter(
    ({ scripts }) => scripts?.['prepack'] !== 'exec sh ../../scripts/prepack.sh',
  )
  assert.deepEqual(
    unbuilt.map(({ name }) => name),
    [],
  )
})

test('the root, which git gives to others, depends on nothing that npm would install first', () => {
  const manifest = JSON.parse(read('package.json')) as object
  assert.deepEqual(
    Object.keys(manifest).filter((key) => /dependencies|workspaces/i.test(key)),
    [],
  )
})

test('each package packs a changelog that begins with its version', () => {
  const wrong = published.filter((one) => {
    const [, version] = /^## (.*)$/m.exec(read(`packages/${shortName(one)}/CHANGELOG.md`)) ?? []
    return version !== one.version || !one.files.includes('CHANGELOG.md')
  })
  assert.deepEqual(wrong.map(shortName), [])
})

test('a page that installs an unpublished package by name also says how to pack it', () => {
  const byName = /\b(?:(?:npm|pnpm|yarn) (?:install|i|add)|npx) [^\n`]*@mycelium\//
  const pages = globSync(['*.md', 'docs/!(api)/**/*.md', 'packages/*/*.md'], { cwd: root })
  assert.ok(pages.includes('docs/reference/libraries.md'))
  assert.deepEqual(
    pages.filter((page) => byName.test(read(page)) && !read(page).includes('npm run pack -- ')),
    [],
  )
})
