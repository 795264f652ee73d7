/** Tests key spaces. Their transaction semantics are compared with etcd in `@mycelium/etcd`. */
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  ITEM_OVERHEAD_BYTES,
  REVISIONS_PER_GENERATION,
  SPACES_MAX,
} from '../../../src/constants.ts'
import { encodeSpaceChange } from '../../../src/core/spaces/change-codec.ts'
import type { SpaceChange, SpaceOutcome, SpaceStep } from '../../../src/core/spaces/model.ts'
import type { Space } from '../../../src/core/spaces/space.ts'
import { bytes, Kit } from '../state/state-kit.ts'

/** The size of an item that {@link put} creates. */
const ITEM = 1 + 43 + ITEM_OVERHEAD_BYTES
const limits = { itemBytesMax: 3 * ITEM, bytesMax: 6 * ITEM, allBytesMax: 8 * ITEM }

class SpacesKit {
  #outcome: SpaceOutcome | undefined
  readonly kit: Kit = new Kit({
    spaces: {
      limits,
      observer: {
        isAwaited: () => true,
        applied: (_, __, outcome) => (this.#outcome = outcome),
        forgets: () => {},
      },
    },
  })

  constructor() {
    this.kit.apply({ type: 'open-spaces' })
  }

  do(change: SpaceChange, space = 'one'): SpaceOutcome | undefined {
    this.kit.do({ type: 'space', bytes: encodeSpaceChange({ space, ticket: 1, change }) })
    return this.#outcome
  }

  space(name = 'one'): Space {
    return this.kit.state.spaces?.get(name) as Space
  }
}

const only = (...success: SpaceStep[]): SpaceChange => {
  return { type: 'transact', compare: [], success, failure: [] }
}
const put = (key: string, lease = 0n): SpaceChange =>
  only({ type: 'put', key, value: bytes(43), lease })
const captured = ({ state }: Kit): Buffer => Buffer.concat([...state.capture()])

it('key spaces refuse changes until enabled, and snapshots stay at format version 1', () => {
  const kit = new Kit()
  const change = encodeSpaceChange({ space: 'one', ticket: 1, change: put('a') })
  expect(kit.ask({ type: 'space', bytes: change })).toMatchObject({ type: 'refused' })
  expect(captured(kit)[0]).toBe(1)
  kit.apply({ type: 'open-spaces' })
  expect(kit.ask({ type: 'space', bytes: change })).toEqual({ type: 'applied' })
  expect(kit.ask({ type: 'space', bytes: change.subarray(0, -1) })).toEqual({ type: 'applied' })
  expect([captured(kit)[0], kit.state.spaces?.get('one')?.revision]).toEqual([2, 2])
  expect([kit.keys, kit.state.revision]).toEqual([[], 0n])
})

it('a full key space refuses growth, and compacts its oldest history', () => {
  const kit = new SpacesKit()
  for (const key of 'abcaaa') expect(kit.do(put(key))).toMatchObject({ succeeded: true })
  expect(kit.do(put('d'))).toBe('full')
  expect(kit.space()).toMatchObject({ compactRevision: 0, bytes: 6 * ITEM })
  kit.do(put('b'))
  expect(kit.space()).toMatchObject({ compactRevision: 5, bytes: 6 * ITEM })
  expect([...'abc'].map((key) => kit.do(put(key), 'two') === 'full')).toEqual([false, false, true])
  kit.do(only({ type: 'delete', range: { key: '', end: '' } }))
  expect(kit.do(put('d'))).toMatchObject({ succeeded: true })
})

it('there are at most 16 key spaces', () => {
  const kit = new SpacesKit()
  for (let at = 0; at < SPACES_MAX; at++) expect(kit.do(only(), `${at}`)).not.toBe('full')
  expect(kit.do(only(), 'more')).toBe('full')
})

it("an old lease's expiry does not affect a new lease with the same id", () => {
  const kit = new SpacesKit()
  const grant = { type: 'grant', lease: -7n, ttlSeconds: 5 } as const
  for (const change of [grant, { type: 'revoke', lease: -7n } as const, grant]) kit.do(change)
  kit.do(put('a', -7n))
  expect(kit.do({ type: 'expire', lease: -7n, serial: 1n })).toBe('lease-not-found')
  kit.do({ type: 'expire', lease: -7n, serial: 2n })
  expect([kit.space().revision, kit.space().get('a')]).toEqual([3, undefined])
})

it('a restore keeps the keys, and never reuses a revision', () => {
  const kit = new SpacesKit()
  kit.do(put('a'))
  kit.kit.apply({ type: 'restored', generation: 3 })
  kit.kit.state.restore(captured(kit.kit))
  const get = (revision: number) => kit.do(only({ type: 'get', range: { key: 'a' }, revision }))
  expect(get(2)).toBe('compacted')
  expect(get(0)).toMatchObject({ revision: 3 * REVISIONS_PER_GENERATION, steps: [{ count: 1 }] })
})

it('restoring a snapshot after each change does not alter the answers of a member', async () => {
  const key = fc.constantFrom('a', 'b', 'c', 'ÿ')
  const range = fc.record({ key, end: fc.constantFrom(undefined, '', 'c') })
  const lease = fc.constantFrom(0n, 0n, 1n, -2n)
  const step: fc.Arbitrary<SpaceStep> = fc.oneof(
    {
      weight: 3,
      arbitrary: fc.record({ type: fc.constant('put'), key, value: fc.uint8Array(), lease }),
    },
    fc.record({ type: fc.constant('delete'), range }),
    fc.record({ type: fc.constant('get'), range, revision: fc.nat(12) }),
  )
  const change: fc.Arbitrary<SpaceChange> = fc.oneof(
    { weight: 5, arbitrary: fc.array(step, { maxLength: 3 }).map((steps) => only(...steps)) },
    fc.record({ type: fc.constant('grant'), lease, ttlSeconds: fc.nat() }),
    fc.record({ type: fc.constant('revoke'), lease }),
    fc.record({ type: fc.constant('compact'), revision: fc.nat(12) }),
  )
  // A `previous` value that only marks an earlier deletion is ignored.
  const seen = (value: unknown): string =>
    JSON.stringify(value, (name, one: { version?: number } | bigint | undefined) => {
      if (typeof one === 'bigint') return `${one}`
      return name === 'previous' && !one?.version ? undefined : one
    })
  const changes = fc.array(fc.tuple(change, fc.constantFrom('one', 'one', 'two')), {
    size: 'medium',
  })
  const property = fc.property(changes, (all) => {
    const [steady, restored] = [new SpacesKit(), new SpacesKit()]
    for (const [one, space] of all) {
      expect(seen(restored.do(one, space))).toBe(seen(steady.do(one, space)))
      restored.kit.state.restore(captured(restored.kit))
      expect(restored.kit.state.digest()).toBe(steady.kit.state.digest())
      expect(restored.space(space).bytes).toBe(steady.space(space).bytes)
    }
  })
  await fc.assert(property, { numRuns: 60 })
})
