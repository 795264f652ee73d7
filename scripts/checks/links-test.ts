/**
 * Checks that the links between Markdown files resolve, that the indexes are complete, and that no
 * page sends an owner to a decision record or a source file. Prints TAP.
 */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { root } from '../../test-support/system.ts'
import { isGenerated, listPages, proseOf } from './pages.ts'

interface Link {
  /** The target's path, relative to the repository root. */
  readonly path: string
  readonly anchor: string | undefined
}

/** The index pages. Each must link to all files that match its pattern. */
const INDEXES: Readonly<Record<string, RegExp>> = {
  'docs/README.md': /^docs\/[^/]+\/[^/]+$/,
  'docs/explanation/decisions.md': /^docs\/explanation\/adr\//,
  'packages/README.md': /^packages\/[^/]+\/README\.md$/,
  'components/README.md': /^components\/[^/]+\/README\.md$/,
}

/** The tutorials, how-tos and reference pages, except the two that are for developers. */
const FOR_OWNERS = /^docs\/(?:tutorials\/|how-to\/|reference\/(?!(?:components|libraries)\.md$))/

const files = listPages()

/** Returns a file's relative links, both inline links and link definitions. */
function linksOf(file: string): readonly Link[] {
  const text = proseOf(file).replaceAll(/`[^`\n]*`/g, '')
  return [...text.matchAll(/(?:\]\(|^\[[^\]]+\]: +)([^\s)]+)/gm)]
    .map(([, target = '']) => target)
    .filter((target) => !URL.canParse(target))
    .map((target) => {
      const [path = '', anchor] = target.split('#').map(decodeURIComponent)
      return { path: path === '' ? file : join(dirname(file), path), anchor }
    })
}

/** Returns a file's heading anchors as GitHub generates them. A repeated anchor gets a number. */
function anchorsOf(file: string): readonly string[] {
  const names = [...proseOf(file).matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  )
  return names.map((name, index) => {
    const count = names.slice(0, index).filter((other) => other === name).length
    return count === 0 ? name : `${name}-${count}`
  })
}

/** Returns the page that a link to `path` shows, which for a directory is its README. */
function pageAt(path: string): string | undefined {
  return [path, join(path, 'README.md')].find((file) => files.includes(file))
}

function resolves({ path, anchor }: Link): boolean {
  if (anchor === undefined) return existsSync(join(root, path))
  const shown = pageAt(path)
  return shown !== undefined && anchorsOf(shown).includes(anchor)
}

/** Returns true for the decision records and for source files. The examples are for owners. */
function isForContributors(path: string): boolean {
  if (/^docs\/explanation\/(?:adr\b|decisions\.md$)/.test(path)) return true
  return pageAt(path) === undefined && !/^(?:docs|examples)\//.test(path)
}

test('relative links and their anchors resolve', () => {
  const links = files.flatMap((file) => linksOf(file).map((link) => ({ file, ...link })))
  assert.ok(links.length > 0, 'no link was found')
  assert.deepEqual(
    links.filter((link) => !resolves(link)),
    [],
  )
})

for (const [index, pattern] of Object.entries(INDEXES)) {
  test(`${index} leaves nothing out`, () => {
    const linked = new Set(linksOf(index).map(({ path }) => path))
    assert.deepEqual(
      files.filter((file) => pattern.test(file) && !linked.has(file)),
      [],
    )
  })
}

test('no page for owners links to a decision record or a source file', () => {
  const pages = files.filter((file) => FOR_OWNERS.test(file) && !isGenerated(file))
  assert.ok(pages.length > 0, 'no page was found')
  assert.deepEqual(
    pages.flatMap((file) =>
      linksOf(file)
        .filter(({ path }) => isForContributors(path))
        .map(({ path }) => `${file} links to ${path}. To do: state the fact on a page`),
    ),
    [],
  )
})
