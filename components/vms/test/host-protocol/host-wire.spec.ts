/** Tests that control messages of the first protocol version are still understood. */
import { readFileSync } from 'node:fs'
import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { decodeFromHost, decodeToHost, encodeControl } from '../../src/host-protocol/host-wire.ts'
import {
  controlPurpose,
  leasesPurpose,
  partsOf,
  leaseReleasePurpose,
} from '../../src/host-protocol/purposes.ts'

const QUESTION = [0, 1, 254, 255]

it('bytes round-trip from both a Uint8Array and a Buffer', () => {
  for (const question of [Uint8Array.from(QUESTION), Buffer.from(QUESTION)]) {
    const ask = { type: 'ask', id: 1, of: 'vm', to: 'a' as NodeId, question } as const
    expect(decodeFromHost(encodeControl(ask))).toEqual({
      ...ask,
      question: Uint8Array.from(QUESTION),
    })
    const answer = { type: 'answer', id: 1, answer: question } as const
    expect(decodeToHost(encodeControl(answer))).toEqual({
      ...answer,
      answer: Uint8Array.from(QUESTION),
    })
  }
})

interface Vector {
  readonly by: 'host' | 'daemon'
  readonly message: Readonly<Record<string, unknown>> & { readonly type: string }
}

const vectors = readFileSync(new URL('../vectors/host-control-1.jsonl', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => JSON.parse(line) as Vector)

// Host processes outlive updates of their daemon, so versions mix. If a change fails this test, the
// channel's purpose needs a new version number, and the daemon must support both.
it.each(vectors)('$message.type from a version 1 $by is decoded', (vector) => {
  const { by, message } = vector
  const decode = by === 'host' ? decodeFromHost : decodeToHost
  const bytesOf = (value: object): Uint8Array => Buffer.from(JSON.stringify(value))
  const decoded = decode(bytesOf(message))
  expect(JSON.parse(Buffer.from(encodeControl(decoded)).toString())).toMatchObject(message)
  // A newer peer may add fields.
  expect(decode(bytesOf({ ...message, more: [1] }))).toEqual(decoded)
})

it("a channel's purpose encodes the VM name and the kind of channel", () => {
  expect(
    [controlPurpose, leasesPurpose, leaseReleasePurpose].map((of) => partsOf(of('db-1'))),
  ).toEqual([
    { vm: 'db-1', what: 'control' },
    { vm: 'db-1', what: 'leases' },
    { vm: 'db-1', what: 'wills' },
  ])
  expect(partsOf('vm')).toEqual({ vm: '', what: '' })
})
