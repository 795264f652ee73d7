/** Tests the errors and limits of the `kv` commands. */
import { spawnSync } from 'node:child_process'
import { EXIT_CONFLICT, EXIT_FAILED, EXIT_USAGE } from '@mycelium/component'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { BUNDLE } from './bundle.ts'
import { Nodes, table, usage } from './cli-errors-kit.ts'
import { must, mycelium } from './commands-kit.ts'

const nodes = new Nodes()
const kv = (...args: string[]): string[] => ['kv', ...args, ...nodes.at('up')]
const file = (content: string | Uint8Array): string => nodes.put('file', content)

/** Control characters for a key or value: a line break, and the sequence that clears a terminal. */
const CONTROLS = 'a\n\u001b[2J'
const SHOWN_CONTROLS = 'a\\u000a\\u001b[2J'

beforeAll(async () => {
  await nodes.begin()
  await must(...kv('put', 'kept', 'safe'))
})

afterAll(async () => {
  try {
    // None of the tests has changed any other key.
    expect(await must(...kv('get', '', '--prefix'))).toBe('kept = safe\n')
  } finally {
    await nodes[Symbol.asyncDispose]()
  }
})

describe('kv get, put, del and watch', () => {
  const keyRule = 'the key must be text of 1 to 1,000 bytes'
  const prefixRule = 'the prefix must be text of at most 1,000 bytes'
  const noText = /^.*\ufffd is invalid UTF-8 or contains U\+FFFD: .* with --file FILE, .* kv txn/
  const revisionRule = /^option .* is invalid\. It must be a whole number from 1 to \d+\.$/
  nodes.run([
    ...usage(
      ['kv alone', () => ['kv'], 'a command is missing; mycelium --help lists them'],
      ['an unknown command of kv', () => ['kv', 'frog'], "unknown command 'frog'"],
      ['get of nothing', () => kv('get'), "missing required argument 'key'"],
      ['get of two', () => kv('get', 'a', 'b'), /^too many arguments for 'get'\. Expected 1/],
      [
        'get with an unknown option',
        () => kv('get', 'a', '--frog'),
        "kv get has no option '--frog'",
      ],
      ['get of an empty key', () => kv('get', ''), keyRule],
      ['get of too long a key', () => kv('get', 'x'.repeat(1_001)), keyRule],
      ['get of too many bytes', () => kv('get', 'ä'.repeat(501)), keyRule],
      ['get of half a character', () => kv('get', 'a\ud800'), keyRule],
      ['get of a long prefix', () => kv('get', '--prefix', 'ä'.repeat(501)), prefixRule],
      ['get of revision 0', () => kv('get', 'kept', '--revision', '0'), revisionRule],
      ['get of revision -1', () => kv('get', 'kept', '--revision=-1'), revisionRule],
      ['get of revision x', () => kv('get', 'kept', '--revision', 'x'), revisionRule],
      ['get of revision 2^53', () => kv('get', 'kept', '--revision', `${2 ** 53}`), revisionRule],
      ['get of no key', () => kv('get', 'kept', '--limit', '0'), /whole number from 1 to 10000/],
      ['get of too many', () => kv('get', '', '--limit', '10001'), /whole number from 1 to 10000/],
      [
        'get after a key that has not the prefix',
        () => kv('get', 'b', '--prefix', '--after', 'a'),
        '--after needs --prefix, and a key that starts with that prefix',
      ],
      [
        'get of one key after another',
        () => kv('get', 'kept', '--after', 'a'),
        '--after needs --prefix, and a key that starts with that prefix',
      ],
      ['get after no key', () => kv('get', '', '--prefix', '--after', ''), keyRule],
      ['put of nothing', () => kv('put'), "missing required argument 'key'"],
      ['put of no value', () => kv('put', 'a'), 'give either a value or --file FILE'],
      ['put of two values', () => kv('put', 'a', 'b', '--file', file('')), /^give either a value/],
      ['put of an empty key', () => kv('put', '', 'b'), keyRule],
      ['put of too long a key', () => kv('put', 'x'.repeat(1_001), 'b'), keyRule],
      [
        'put of a file that is not there',
        () => kv('put', 'a', '--file', '/nowhere'),
        /^the value cannot be read from \/nowhere: ENOENT: /,
      ],
      [
        'put of a folder',
        () => kv('put', 'a', '--file', '/'),
        /^the value cannot be read from \/: EISDIR: /,
      ],
      [
        'put of a file that is too long',
        () => kv('put', 'a', '--file', file(Buffer.alloc(700_001))),
        /^the value may have at most 700000 bytes, but .*file has more$/,
      ],
      [
        'put of a device without an end',
        () => kv('put', 'a', '--file', '/dev/zero'),
        'the value may have at most 700000 bytes, but /dev/zero has more',
      ],
      [
        'put of too long a value',
        () => kv('put', 'a', 'x'.repeat(700_001)),
        'the value may have at most 700000 bytes',
      ],
      ['del of nothing', () => kv('del'), "missing required argument 'key'"],
      ['del of two', () => kv('del', 'a', 'b'), /^too many arguments for 'del'/],
      ['del of an empty key', () => kv('del', ''), keyRule],
      ['del of a long prefix', () => kv('del', '--prefix', 'x'.repeat(1_001)), prefixRule],
      ['del of half a character', () => kv('del', '--prefix', 'a\ud800'), prefixRule],
      ['watch of two', () => kv('watch', 'a', 'b'), /^too many arguments for 'watch'/],
      ['watch from 0', () => kv('watch', '--from', '0'), revisionRule],
      ['watch from x', () => kv('watch', '--from', 'x'), revisionRule],
      ['watch of a long prefix', () => kv('watch', 'x'.repeat(1_001)), prefixRule],
      ['get of what was no UTF-8', () => kv('get', 'a\ufffd'), noText],
      ['put of what was no UTF-8', () => kv('put', 'a', 'b\ufffd'), noText],
      ['put to what was no UTF-8', () => kv('put', '\ufffd', 'b'), noText],
      ['del of what was no UTF-8', () => kv('del', '\ufffd', '--prefix'), noText],
      ['watch of what was no UTF-8', () => kv('watch', '\ufffd'), noText],
    ),
    ...table(EXIT_USAGE, 'ERR_KV_FUTURE_REVISION', [
      [
        'get of a revision that is not yet',
        () => kv('get', 'kept', '--revision', `${2 ** 53 - 1}`),
        /^revision 9007199254740991 does not exist yet, the newest is \d+$/,
      ],
    ]),
    ...table(EXIT_FAILED, 'ERR_NODE_NO_SUCH_KEY', [
      ['get of a key that is not there', () => kv('get', 'frog'), 'there is no key frog'],
      ['get before it was there', () => kv('get', 'kept', '--revision', '1'), /no key kept$/],
      [
        'get of a key with control characters',
        () => kv('get', CONTROLS),
        `there is no key ${SHOWN_CONTROLS}`,
      ],
    ]),
  ])

  it('lists a whole prefix across pages, or continues after a given key', async () => {
    const value = 'v'.repeat(600_000)
    for (const key of ['p/1', 'p/2', 'p/3']) await must(...kv('put', key, '--file', file(value)))
    const list = kv('get', 'p/', '--prefix')
    expect(await must(...list)).toBe(['1', '2', '3'].map((n) => `p/${n} = ${value}\n`).join(''))
    expect(await must(...list, '--limit', '2', '--after', 'p/1')).toMatch(/^p\/2 .*\np\/3 .*\n$/)
    expect(await must(...list, '--limit', '2')).toMatch(
      /^p.1 .*\np.2 .*\n\.\.\. .* --after p\/2\n$/,
    )
    await must(...kv('del', 'p/', '--prefix'))
  })

  it('accepts keys and values at their size limits', async () => {
    const [longest, value] = ['x'.repeat(1_000), Buffer.alloc(700_000, 'v')]
    await must(...kv('put', longest, '--file', file(value)))
    expect(await must(...kv('get', longest))).toBe(`${value.toString()}\n`)
    await must(...kv('put', longest, ''))
    expect(await must(...kv('get', longest))).toBe('\n')
    await must(...kv('del', longest, '--prefix'))
  })

  it('a list prints one line per key, with control characters escaped', async () => {
    await must(...kv('put', CONTROLS, CONTROLS))
    expect(await must(...kv('get', 'a', '--prefix'))).toBe(
      `${SHOWN_CONTROLS} = ${SHOWN_CONTROLS}\n`,
    )
    // A single value is printed unescaped, because it is meant for a pipe.
    expect(await must(...kv('get', CONTROLS))).toBe(`${CONTROLS}\n`)
    await must(...kv('del', CONTROLS))
  })
})

describe('kv txn', () => {
  const txn = (document: unknown): string[] => {
    const isRaw = typeof document === 'string' || document instanceof Uint8Array
    return kv('txn', '--file', file(isRaw ? document : JSON.stringify(document)))
  }
  const after = (message: string): RegExp => new RegExp(`^/.*/file: ${message}$`)
  const many = Array.from({ length: 129 }, (_, at) => ({ put: `k${at}`, value: '' }))
  const action = /^\/.*file: success\.0: must have put with value or valueBase64, or delete, or /
  const condition = /^\/.*file: compare\.0: must have key with value, valueBase64 or modRevision /
  const changes = (...success: object[]): string[] => txn({ success })
  const compares = (...compare: object[]): string[] => txn({ compare, success: [] })
  const keyRule = 'must be text of 1 to 1,000 bytes'
  nodes.run(
    usage(
      ['no file', () => kv('txn'), "required option '--file <file>' not specified"],
      ['an argument', () => kv('txn', 'x', '--file', file('')), /^too many arguments for 'txn'/],
      [
        'a file that is not there',
        () => kv('txn', '--file', '/nowhere'),
        /^a transaction cannot be read from \/nowhere: ENOENT: /,
      ],
      ['an empty file', () => txn(''), /^\/.*file is not JSON: Unexpected end of JSON input$/],
      ['no JSON', () => txn('frog\nfrog'), /^\/.*file is not JSON: Unexpected token/],
      ['no text', () => txn(Buffer.from('{"success":[\xff]}', 'latin1')), /is not JSON: .*utf-8/],
      ['null', () => txn(null), after('must be a mapping of names to values')],
      ['a list', () => txn([]), after('must be a mapping of names to values')],
      ['no success', () => txn({}), after('success: must be a list of changes')],
      ['success of a wrong shape', () => txn({ success: 1 }), after('success: must be a list .*')],
      ['an unknown field', () => txn({ success: [], x: 1 }), after('has unknown keys: x')],
      ['an unknown change', () => changes({ frog: 1 }), action],
      ['put without a value', () => changes({ put: 'a' }), action],
      ['put of two values', () => changes({ put: 'a', value: '', valueBase64: '' }), action],
      ['put of a number', () => changes({ put: 'a', value: 1 }), action],
      [
        'put of what is no base64',
        () => changes({ put: 'a', valueBase64: 'abcde' }),
        after('success\\.0\\.valueBase64: must be base64, padded'),
      ],
      [
        'put of half a character',
        () => changes({ put: 'a', value: '\ud800' }),
        after('success\\.0\\.value: must be text; see valueBase64'),
      ],
      ['put of an empty key', () => changes({ put: '', value: '' }), after(`.*0.put: ${keyRule}`)],
      [
        'delete of too long a key',
        () => changes({ delete: 'x'.repeat(1_001) }),
        after(`success\\.0\\.delete: ${keyRule}`),
      ],
      [
        'delete of half a character',
        () => changes({ deletePrefix: '\ud800' }),
        after('success\\.0\\.deletePrefix: must be text of at most 1,000 bytes'),
      ],
      ['a comparison with nothing', () => compares({ key: 'a' }), condition],
      ['a revision that is text', () => compares({ key: 'a', modRevision: '1' }), condition],
      [
        'half a revision',
        () => compares({ key: 'a', modRevision: 1.5 }),
        after('.*modRevision: must be a whole number'),
      ],
      [
        'revision -1',
        () => compares({ key: 'a', modRevision: -1 }),
        after('.*modRevision: must be at least 0'),
      ],
      [
        'revision 1e300',
        () => compares({ key: 'a', modRevision: 1e300 }),
        after('.*modRevision: must be at most \\d+'),
      ],
      [
        'too many changes',
        () => changes(...many),
        /^kv\.txn: success: must have at most 128 entries$/,
      ],
      [
        'too many comparisons',
        () => compares(...many.map(({ put: key, value }) => ({ key, value }))),
        /^kv\.txn: compare: must have at most 128 entries$/,
      ],
      ['much nesting', () => txn('['.repeat(100_000)), /file is not JSON: Unexpected end/],
      [
        'too long a file',
        () => txn({ success: [{ put: 'a', value: 'x'.repeat(700_000) }] }),
        /^a transaction may have at most 700000 bytes, but .*file has more$/,
      ],
      [
        'a device without an end',
        () => kv('txn', '--file', '/dev/zero'),
        'a transaction may have at most 700000 bytes, but /dev/zero has more',
      ],
    ),
  )

  it('reports invalid JSON on standard input', () => {
    const line = [BUNDLE, ...kv('txn', '--file', '-')]
    const { status, stderr } = spawnSync(process.execPath, line, { input: 'frog' })
    expect(stderr.toString()).toMatch(/^mycelium: standard input is not JSON: .*\n$/)
    expect(status).toBe(EXIT_USAGE)
  })

  it('a failed comparison exits with code 1 and prints the result', async () => {
    const compare = [{ key: 'kept', value: 'other' }]
    const outcome = await mycelium(...txn({ compare, success: [{ delete: 'kept' }] }), '-o', 'json')
    expect(outcome).toMatchObject({ exitCode: EXIT_FAILED, stderr: '' })
    expect(JSON.parse(outcome.stdout)).toMatchObject({ succeeded: false })
  })
})

describe('a compacted revision', () => {
  beforeAll(async () => {
    // Write more than the 16 MiB of history that are kept.
    const value = file(Buffer.alloc(700_000, 'v'))
    for (let change = 0; change < 25; change++) await must(...kv('put', 'big', '--file', value))
    await must(...kv('del', 'big'))
  })

  const forgotten = /^revision 3 is compacted, the oldest is \d+$/
  nodes.run(
    table(EXIT_CONFLICT, 'ERR_KV_COMPACTED', [
      ['get', () => kv('get', 'kept', '--revision', '3'), forgotten],
      ['watch', () => kv('watch', '--from', '3'), forgotten],
    ]),
  )
})
