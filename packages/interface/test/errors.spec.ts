import { readFileSync } from 'node:fs'
import { expect, expectTypeOf, it } from 'vitest'
import * as api from '../src/index.ts'
import type { NodeId } from '../src/index.ts'

const peer = 'peer' as NodeId
const cause = new Error('underneath')

const errors = [
  new api.BulkSessionLostError(peer, 'p', 'why', { cause }),
  new api.BulkClosedError('p', { cause }),
  new api.BulkConsumedError('p', { cause }),
  new api.BulkQueueFullError('p', 1_024, { cause }),
  new api.BulkAbortedError(peer, 'p', { cause }),
  new api.BulkUnreachableError(peer, 'why', { cause }),
  new api.BulkRefusedError(peer, 'p', 'why', { cause }),
  new api.TransportUnreachableError(peer, 'why', { cause }),
  new api.TransportLostError(peer, 'why', { cause }),
  new api.TransportRefusedError(peer, 'ERR_X', { cause }),
  new api.KeyValueUnavailableError('why', { cause }),
  new api.KeyValueOutcomeUnknownError('why', { cause }),
  new api.KeyValueCompactedError(2n, 5n, { cause }),
  new api.KeyValueFutureRevisionError(9n, 7n, { cause }),
  new api.KeyValueTooLargeError('key', 1_025, 1_024, { cause }),
  new api.KeyValueDeniedError('why', { cause }),
  new api.KeyValueWatchSlowError(6n, { cause }),
  new api.KeyValueLeaseNotFoundError(3n, { cause }),
  new api.KeyValueFullError('why', { cause }),
  new api.KeyValueClosedError({ cause }),
  new api.VmPortFencedError('vm', 7n, { cause }),
  new api.VolumeFencedError('v', { cause }),
  new api.VolumeFullError('v', { cause }),
  new api.VolumeIoError('v', 'why', { cause }),
  new api.VolumeCorruptError('v', 4_096, { cause }),
  new api.VolumeReadOnlyError('v', { cause }),
  new api.VolumeClosedError('v', { cause }),
  new api.PlaceUnavailableError('p', 'why', { cause }),
  new api.PlaceDeniedError('p', 'why', { cause }),
  new api.PlaceFullError('p', { cause }),
  new api.PlaceChangedError('p', 'path', { cause }),
  new api.PlaceClosedError('p', { cause }),
]

it('error classes, exports and the README table agree', () => {
  const readme = readFileSync(new URL('../README.md', import.meta.url), 'utf8')
  const rows = [...readme.matchAll(/^\| `(ERR_\w+)` +\| `(\w+)` +\|/gm)].map(([, code, name]) => ({
    code,
    name,
  }))
  expect(rows).toEqual(errors.map(({ code, name }) => ({ code, name })))
  const classes = Object.keys(api).filter((name) => name.endsWith('Error'))
  expect(classes.toSorted()).toEqual(
    [...rows.map(({ name }) => name), 'CodedError', 'KnownError'].toSorted(),
  )
})

it('each error describes what happened and keeps its cause', () => {
  for (const error of errors) {
    expect(error).toBeInstanceOf(api.CodedError)
    expect(error.constructor.name).toBe(error.name)
    expect(error.message.length).toBeGreaterThan(10)
    expect(error.cause).toBe(cause)
  }
  expect(errors[3]).toMatchObject({ waitingMax: 1_024 })
  expect(errors[6]).toMatchObject({ remote: peer, purpose: 'p' })
  expect(errors[9]).toMatchObject({ remote: peer, remoteCode: 'ERR_X' })
  expect(errors[12]).toMatchObject({ compactRevision: 5n })
  expect(errors[13]).toMatchObject({ newestRevision: 7n })
  expect(errors[14]).toMatchObject({ what: 'key', got: 1_025, max: 1_024 })
  expect(errors[16]).toMatchObject({ resumeRevision: 6n })
  expect(errors[17]).toMatchObject({ leaseId: 3n })
  expect(errors[20]).toMatchObject({ fencing: 7n })
  for (const error of errors.slice(21, 27)) expect(error).toMatchObject({ volume: 'v' })
  expect(errors[24]).toMatchObject({ offset: 4_096 })
})

it('an error class declares name and code once, unaffected by renaming or subclassing', () => {
  class Minified extends api.KnownError<typeof Minified> {
    static readonly kind = { name: 'FullError', code: 'ERR_FULL' } as const
  }
  class Special extends Minified {}
  const error = new Special('no room')
  expect(error.stack).toMatch(/^FullError: no room\n/)
  expect(JSON.stringify(error)).toBe('{"code":"ERR_FULL"}')
  expectTypeOf(error.name).toEqualTypeOf<'FullError'>()
  expectTypeOf(error.code).toEqualTypeOf<'ERR_FULL'>()
})
