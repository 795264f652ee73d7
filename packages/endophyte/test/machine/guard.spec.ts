import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { describe, test } from 'vitest'
import { GUARD_LEAD_MS } from '../../src/constants.ts'

describe('guard.ts and deadline_page.h agree', () => {
  const read = (path: string): string =>
    readFileSync(fileURLToPath(new URL(path, import.meta.url)), 'utf8')
  const header = read('../../../../native/src/guard/deadline_page.h')
  const source = read('../../src/machine/guard.ts')

  test('on the order of the words', () => {
    const theirs = [...header.matchAll(/^ {2}Word (\w+);/gm)].map(([, name = '']) =>
      name.replace(/_(\w)/g, (_, letter: string) => letter.toUpperCase()),
    )
    const table = /const WORD = \{([^}]*)\}/.exec(source)?.[1] ?? ''
    const ours = [...table.matchAll(/(\w+): (\d+)/g)].map(([, name, index]) => {
      return [name, Number(index)]
    })
    assert.deepEqual(
      ours,
      [...theirs.entries()].map(([index, name]) => [name, index]),
    )
    assert.ok(ours.length > 0)
  })

  test('on how long before the deadline it kills', () => {
    const guard = read('../../../../native/src/guard/deadline.h')
    assert.equal(Number(/kKillLead = (\d+) \* kMillisecond/.exec(guard)?.[1]), GUARD_LEAD_MS)
  })

  test.for([
    ['DEADLINE_PAGE_BYTES', 'kPageBytes ='],
    ['MAGIC', 'kMagic ='],
    ['VERSION', 'kVersion ='],
    ['RELEASE_OFFSET', 'offsetof(DeadlinePage, release) =='],
    ['RELEASE_BYTES_MAX', 'kReleaseBytesMax ='],
    ['WILL_OFFSET', 'offsetof(DeadlinePage, will) =='],
    ['WILL_BYTES_MAX', 'kWillBytesMax ='],
    ['HEIRS_OFFSET', 'offsetof(DeadlinePage, heir) =='],
    ['HEIRS_MAX', 'kHeirsMax ='],
    ['HEIR_BYTES', 'sizeof(Heir) =='],
  ] as const)('on %s', ([ours, theirs]) => {
    const numberAfter = (text: string, what: string): bigint => {
      const [number] = /^[\dxa-f']+/i.exec(text.split(`${what} `)[1] ?? '') ?? []
      if (number === undefined) throw new Error(`no number after ${what}`)
      return BigInt(number.replaceAll("'", ''))
    }
    assert.equal(numberAfter(source, `const ${ours} =`), numberAfter(header, theirs))
  })
})
