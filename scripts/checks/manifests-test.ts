/** Checks the manifests, and the commands that pages print for them. Prints TAP. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { test } from 'node:test'
import { packagePath } from '../../test-support/package-paths.ts'
import { root } from '../../test-support/system.ts'
import { published, shortName } from '../../test-support/published/tarballs.ts'
import { isGenerated, listPages } from './pages.ts'

const read = (file: string): string => readFileSync(join(root, file), 'utf8')
/** The written pages. Those of the examples are about projects of their own. */
const pages = listPages().filter((page) => !isGenerated(page) && !page.startsWith('examples/'))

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

test('each package packs the pages beside its README, which links to them', () => {
  const unpacked = published.flatMap((one) =>
    pages
      .filter((page) => dirname(page) === packagePath(shortName(one)))
      .filter((page) => !['README.md', ...one.files].includes(basename(page))),
  )
  assert.deepEqual(unpacked, [])
})

test('each package packs a changelog that begins with its version', () => {
  const wrong = published.filter((one) => {
    const [, version] = /^## (.*)$/m.exec(read(packagePath(`${shortName(one)}/CHANGELOG.md`))) ?? []
    return version !== one.version || !one.files.includes('CHANGELOG.md')
  })
  assert.deepEqual(wrong.map(shortName), [])
})

test('a page that installs an unpublished package by name also says how to pack it', () => {
  const byName = /\b(?:(?:npm|pnpm|yarn) (?:install|i|add)|npx) [^\n`]*@mycelium\//
  assert.ok(pages.includes('docs/reference/libraries.md'))
  assert.deepEqual(
    pages.filter((page) => byName.test(read(page)) && !read(page).includes('npm run pack -- ')),
    [],
  )
})

test("the commands that pages print for a clone do not depend on the system's Node", () => {
  const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> }
  const fetchesNode = (name: string): boolean =>
    /with-node\.sh|new-machine\.sh|\bnpm (?:test|run --silent test:all) /.test(scripts[name] ?? '')
  const direct = /\bnode (?:--run |(?:--\S+ )*(?:scripts|e2e|test|test-support)\/)\S+/g
  const wrong = pages.flatMap((page) => {
    const named = [...read(page).matchAll(/\bnpm run (?:-s |--silent )?([a-z][\w:-]*)/g)]
    const bare = named.filter(([, name = '']) => !fetchesNode(name))
    return [...bare, ...read(page).matchAll(direct)].map(([command]) => `${page}: ${command}`)
  })
  assert.deepEqual(wrong, [])
})
