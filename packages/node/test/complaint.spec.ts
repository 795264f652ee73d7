/** Checks that validation errors use our own one-line wording instead of zod's. */
import { examine } from '@mycelium/component'
import { describe, expect, it } from 'vitest'
import * as z from 'zod'
import { BUILT_IN } from '../src/composition.ts'

/** Matches the wording of zod's own messages. */
const FOREIGN = /Invalid|Too (?:big|small)|expected|received|Unrecognized/

const SCHEMAS: readonly (readonly [string, z.ZodType])[] = [
  ...[...BUILT_IN.commands].flatMap(
    ([
      name,
      {
        spec: { input },
      },
    ]) =>
      Object.entries(('shape' in input ? input : input.unwrap()).shape).map(
        ([key, schema]) => [`${name} ${key}`, schema] as const,
      ),
  ),
  ...Object.entries(BUILT_IN.shape),
]
const WRONG: readonly unknown[] = [
  undefined,
  null,
  '',
  '\0',
  'x'.repeat(2_000_000),
  -1,
  0.5,
  1e300,
  true,
  {},
  { type: 'put' },
  [7],
  [{}],
  [{ type: 'delete', key: 'k', more: 1 }],
  Array.from({ length: 2_000 }, () => 'x'),
]

describe('a validation error', () => {
  it.each(SCHEMAS)("%s: is one line, without the library's wording", (_, schema) => {
    const complaints = WRONG.flatMap((value) => examine(schema, value).complaint ?? [])
    expect(complaints.length).toBeGreaterThan(0)
    for (const complaint of complaints) {
      expect(complaint).toMatch(/^.{5,400}$/)
      expect(complaint).not.toMatch(FOREIGN)
    }
  })

  it.each([
    [z.string(), 7, 'must be text'],
    [z.object({ a: z.int() }), {}, 'a: is missing'],
    [z.strictObject({}), { b: 1 }, 'has unknown keys: b'],
    [z.string().max(2), 'abc', 'must have at most 2 characters'],
    [z.array(z.int().min(3)), [3, 2, 1], 'must be at least 3'],
    [z.object({ a: z.array(z.string()) }), { a: [1] }, 'a.0: must be text'],
    [z.enum(['a', 'b']), 'c', 'must be one of a, b'],
    [
      z.union([z.object({ a: z.int(), b: z.int() }), z.object({ c: z.int() })]),
      {},
      'c: is missing',
    ],
    [z.string('must be a name'), 7, 'must be a name'],
  ])('%#: %j', (schema, value, complaint) => {
    expect(examine(schema, value)).toEqual({ data: undefined, complaint })
  })
})
