/** Checks that this checkout still has the public surface of each release. Prints TAP. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { describe, test } from 'node:test'
import { surfaceOfCheckout } from './surface-of-checkout.ts'
import { type Change, compareSurface, type Renaming, type SurfaceLine } from './surface.ts'
import { root } from '../../test-support/system.ts'

const sample = new Map([
  ['ram', ['. Deps: interface', '. Deps.readonly clock: Clock', '. open(): Region']],
  ['node', ['mycelium up', 'mycelium up --name VALUE', 'mycelium up --name must be given']],
])
const ram: readonly SurfaceLine[] = (sample.get('ram') ?? []).map((text) => ({ text }))
const up: readonly SurfaceLine[] = (sample.get('node') ?? []).map((text) => ({ text }))
const faultsOf = (
  lines: readonly SurfaceLine[],
  nodeLines: readonly SurfaceLine[] = up,
  changes: readonly (Change | Renaming)[] = [],
): readonly string[] =>
  compareSurface(
    sample,
    new Map([
      ['ram', lines],
      ['node', nodeLines],
      ['new', [{ text: '. anything' }]],
    ]),
    changes,
  )
const open = { file: 'ram', was: '. open(): Region', is: '. open(x?: X): Region' }
const changed = [...ram.slice(0, 2), { text: open.is }]
const clone: SurfaceLine = { text: '. Deps.clone(): Deps', neededIn: '. Deps' }

describe('a change since a release', () => {
  test('what is new breaks nobody', () => {
    assert.deepEqual(faultsOf([...ram, { text: '. close(): void' }]), [])
    assert.deepEqual(faultsOf([...ram, { ...clone, neededIn: '. Other' }]), [])
  })
  test('what is gone or changed does', () => {
    assert.deepEqual(faultsOf(ram.slice(1)), ['ram: gone or changed: . Deps: interface'])
    assert.deepEqual(faultsOf(changed), ['ram: gone or changed: . open(): Region'])
  })
  test('what must be given now does, and what need not be given any more does not', () => {
    assert.deepEqual(faultsOf([...ram, clone]), ['ram: needed now: . Deps.clone(): Deps'])
    const listen = { text: 'mycelium up --listen must be given', neededIn: 'mycelium up' }
    assert.deepEqual(faultsOf(ram, [...up.slice(0, 2), listen]), [
      'node: needed now: mycelium up --listen must be given',
    ])
  })
  test('unless an entry says why not', () => {
    const because = 'may be left out'
    assert.deepEqual(faultsOf(changed, up, [{ ...open, because }]), [])
    const { text: is } = clone
    assert.deepEqual(faultsOf([...ram, clone], up, [{ file: 'ram', is, because }]), [])
    assert.deepEqual(faultsOf(changed, up, [{ ...open, because: ' ' }]), [
      'an entry gives no reason: ram: . open(): Region',
    ])
  })
  test('an entry that matches nothing is a fault itself', () => {
    const stale = 'an entry matches nothing: ram: . open(): Region'
    assert.deepEqual(faultsOf(ram, up, [{ ...open, because: 'why' }]), [stale])
    const other = { ...open, is: '. open(y: Y): Region', because: 'why' }
    assert.deepEqual(faultsOf(changed, up, [other]), [
      'ram: gone or changed: . open(): Region',
      stale,
    ])
  })
})

test('a definition that has moved to another package is compared with its old lines', () => {
  const moved = ram.map((line) => ({ ...line, isBorrowed: true }))
  assert.deepEqual(faultsOf([...moved, { text: '. Deps: from other' }]), [])
  assert.deepEqual(faultsOf([...moved.toSpliced(1, 1), { ...clone, isBorrowed: true }]), [
    'ram: gone or changed: . Deps.readonly clock: Clock',
    'ram: needed now: . Deps.clone(): Deps',
  ])
})

describe('a renamed definition', () => {
  test('a renamed export passes only with an alias, and with all its members', () => {
    const renaming = { file: 'ram', renamed: 'Deps', to: 'Needs' }
    const lines = ram.map(({ text }) => ({ text: text.replace('Deps', 'Needs') }))
    const alias = { text: '. Deps: alias of Needs' }
    assert.deepEqual(faultsOf([...lines, alias], up, [renaming]), [])
    assert.deepEqual(faultsOf(lines, up, [renaming]), [`ram: gone or changed: ${alias.text}`])
    const needed = { text: '. Needs.clone(): Needs', neededIn: '. Needs' }
    assert.deepEqual(faultsOf([...lines.toSpliced(1, 1), alias, needed], up, [renaming]), [
      'ram: gone or changed: . Needs.readonly clock: Clock',
      `ram: needed now: ${needed.text}`,
    ])
  })
  test('a renaming applies to whole names in its file, and to the other entries', () => {
    const renaming = { file: 'ram', renamed: 'Region', to: 'Area' }
    const is = '. open(x?: X): Area'
    const entries = [renaming, { ...open, is, because: 'may be left out' }]
    assert.deepEqual(faultsOf([...ram.slice(0, 2), { text: is }], up, entries), [])
    const stale = [
      { ...renaming, renamed: 'Reg' },
      { ...renaming, file: 'node' },
    ]
    assert.deepEqual(faultsOf(ram, up, stale), [
      'an entry matches nothing: ram: Reg',
      'an entry matches nothing: node: Region',
    ])
  })
})

const current = await surfaceOfCheckout()
const read = (file: string): string => readFileSync(join(root, file), 'utf8')
for (const folder of globSync('released/*/surface', { cwd: root }).map(dirname)) {
  test(`what works with ${basename(folder)} works`, () => {
    const files = globSync(`${folder}/surface/*.txt`, { cwd: root }).sort()
    const released = new Map(
      files.map((file) => [basename(file, '.txt'), read(file).trimEnd().split('\n')]),
    )
    assert.ok(released.size > 0, 'no surface')
    const changes = JSON.parse(read(`${folder}/changes.json`)) as readonly (Change | Renaming)[]
    const faults = compareSurface(released, current, changes)
    if (faults.length > 0) assert.fail(`see released/README.md\n${faults.join('\n')}`)
  })
}

/**
 * Matches exports that are pure by design, like all of `./core` and the simulator. They take their
 * source of randomness as an argument.
 */
const PURE = /^(?:\.\/core |\. RawNode\.|\. newGeneration:)/
const DEMAND = /\b(?:clock|random): (?:Pick<)?(?:Clock|Random)\b/
for (const [name, lines] of current) {
  if (name === 'simulator') continue
  test(`no factory or class of ${name} demands a clock or a random source`, () => {
    const texts = lines.flatMap(({ text, isBorrowed }) =>
      isBorrowed || PURE.test(text) ? [] : text,
    )
    const namesOf = (found: readonly string[]): string[] =>
      found.flatMap((text) => /^\S+ (\w+Deps)\b/.exec(text)?.[1] ?? [])
    const own = namesOf(texts.filter((text) => DEMAND.test(text)))
    const heirs = namesOf(
      texts.filter((text) => own.some((deps) => text.includes(`extends ${deps}`))),
    )
    const demands = (text: string): boolean =>
      DEMAND.test(text) || [...own, ...heirs].some((deps) => text.includes(`: ${deps}`))
    const calls = texts.filter((text) => /^\.\S* \w+(?:: function |\.constructor\()/.test(text))
    assert.deepEqual(calls.filter(demands), [])
  })
}
