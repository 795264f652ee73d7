import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  decodeAnswers,
  decodeCommand,
  decodeRequests,
  encodeAnswers,
  encodeCommand,
  encodeRequests,
  type PrimaryAnswer,
  type PrimaryRequest,
  SporesWireError,
} from '../src/index.ts'
import { commandBytesOf } from '../src/wire.ts'
import { answer, command, request } from './arbitrary.ts'
import { NODE } from './core/state/state-kit.ts'

const RUNS = 500

interface Codec<T> {
  readonly encode: (value: T) => Uint8Array
  readonly decode: (bytes: Uint8Array) => T
}
const commands = { encode: encodeCommand, decode: decodeCommand }
const requests: Codec<readonly PrimaryRequest[]> = {
  encode: encodeRequests,
  decode: (bytes) => decodeRequests(bytes).map((one) => one.request),
}
const answers: Codec<readonly PrimaryAnswer[]> = { encode: encodeAnswers, decode: decodeAnswers }

/**
 * Checks that accepted bytes are canonical, and that all others cause one of this package's errors.
 */
function isCanonical<T>(bytes: Uint8Array, { decode, encode }: Codec<T>): void {
  let value: T
  try {
    value = decode(bytes)
  } catch (error) {
    if (!(error instanceof SporesWireError)) throw error
    return
  }
  expect(encode(value)).toEqual(bytes)
}

const few = { maxLength: 4 } as const
const all = fc.record({
  command,
  requests: fc.array(request, few),
  answers: fc.array(answer, few),
})

it('everything round-trips', async () => {
  await fc.assert(
    fc.property(all, (one) => {
      expect(commands.decode(commands.encode(one.command))).toEqual(one.command)
      expect(requests.decode(requests.encode(one.requests))).toEqual(one.requests)
      expect(answers.decode(answers.encode(one.answers))).toEqual(one.answers)
    }),
    { numRuns: RUNS },
  )
})

it("a client's execute request becomes a command with the same bytes and its sender", async () => {
  await fc.assert(
    fc.property(fc.array(request, few), (list) => {
      for (const { request: one, bytes } of decodeRequests(encodeRequests(list))) {
        const proposed = one.type === 'execute' ? ({ ...one, type: 'client' } as const) : one
        if (proposed.type !== 'open-session' && proposed.type !== 'client') continue
        expect(commandBytesOf(bytes, NODE)).toEqual(encodeCommand({ ...proposed, node: NODE }))
      }
    }),
    { numRuns: RUNS },
  )
})

it('altered bytes are refused, or are the canonical encoding of another value', async () => {
  const change = fc.tuple(fc.nat(), fc.nat(255), fc.constantFrom('insert', 'replace', 'remove'))
  await fc.assert(
    fc.property(all, fc.array(change, { minLength: 1, maxLength: 3 }), (one, list) => {
      const changed = (original: Uint8Array): Uint8Array => {
        const bytes = [...original]
        for (const [where, byte, way] of list) {
          const at = where % (bytes.length + 1)
          bytes.splice(at, way === 'insert' ? 0 : 1, ...(way === 'remove' ? [] : [byte]))
        }
        return Uint8Array.from(bytes)
      }
      isCanonical(changed(commands.encode(one.command)), commands)
      isCanonical(changed(requests.encode(one.requests)), requests)
      isCanonical(changed(answers.encode(one.answers)), answers)
    }),
    { numRuns: RUNS },
  )
})

it('any bytes are refused or canonical', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
      isCanonical(bytes, commands)
      isCanonical(bytes, requests)
      isCanonical(bytes, answers)
    }),
    { numRuns: 5 * RUNS },
  )
})
