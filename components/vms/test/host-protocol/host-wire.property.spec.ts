import type { NodeId } from '@mycelium/interface'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { ZodError } from 'zod'
import {
  decodeFromHost,
  decodeToHost,
  encodeControl,
  type FromHost,
  type ToHost,
} from '../../src/host-protocol/host-wire.ts'

type Message = FromHost | ToHost
/** A generator of the fields of each message type. A missing type is a compile error. */
type Rests<Of extends Message> = {
  readonly [Type in Of['type']]: fc.Arbitrary<Omit<Extract<Of, { readonly type: Type }>, 'type'>>
}

const name = fc.stringMatching(/^[\w.-]{1,20}$/)
const text = fc.string({ unit: 'grapheme', maxLength: 20 })
const node = text.map((name) => name as NodeId)
const nodes = fc.array(node, { maxLength: 3 })
const texts = fc.array(text, { maxLength: 3 })
const id = fc.maxSafeInteger().map((value) => value + 0) // JSON has no -0.
const figure = fc.double({ noNaN: true, noDefaultInfinity: true }).map((value) => value + 0)
const bytes = fc.uint8Array({ maxLength: 40 }).map((array) => Uint8Array.from(array))
const epoch = fc.nat().map(String)
const size = fc.integer({ min: 1 })
const grant = fc.record({ grantedMebibytes: size, shareMebibytes: size, burstMebibytes: size })
const failure = fc.record({ code: text, message: text })

const fromHost: Rests<FromHost> = {
  hello: fc.record({ pid: id, publicKey: text, release: text }),
  state: fc.record({
    state: fc.record(
      {
        role: fc.constantFrom('starting' as const, 'backup' as const, 'active' as const, 'ended'),
        text,
        epochMs: figure,
        pauseMs: figure,
        lagMs: figure,
        backlogPages: figure,
        notMoved: fc.record({ attempt: text, why: text }),
      },
      { requiredKeys: ['role', 'text'] },
    ),
  }),
  machine: fc.record({ pid: id, vcpuThreads: fc.array(id) }),
  output: fc.record({ lines: texts }),
  takeover: fc.record({
    takeover: fc.record(
      { epoch: text, missedAt: figure, grantedAt: figure, loadedAt: figure, blackoutMs: figure },
      { requiredKeys: ['epoch', 'missedAt', 'grantedAt', 'loadedAt'] },
    ),
  }),
  ask: fc.record({ id, of: fc.constantFrom('node' as const, 'vm'), to: node, question: bytes }),
  answered: fc.record({ id, answer: bytes }),
  refused: fc.record({ id, failure }),
  'claim-memory': fc.record({
    claim: fc.record({ epoch, serial: size, holders: nodes, wantedMebibytes: size }),
  }),
  'ask-turn': fc.record({ id: fc.nat(), kind: fc.constantFrom('boot', 'copy') }),
  'end-turn': fc.record({ id: fc.nat() }),
  verified: fc.record({
    id,
    result: fc.oneof(text, fc.record({ checkpoints: id, differingPagesMax: id })),
  }),
}

const toHost: Rests<ToHost> = {
  setup: fc.record({
    setup: fc.record(
      {
        self: node,
        id: text,
        certificate: text,
        isFirst: fc.boolean(),
        isNew: fc.boolean(),
        bootEpoch: text,
        disk: fc.record(
          { folder: text, sizeBytes: id, imagePath: text },
          { requiredKeys: ['folder', 'sizeBytes'] },
        ),
        accelerator: fc.constantFrom('kvm' as const, 'tcg'),
        hardware: fc.record(
          {
            architecture: fc.constantFrom('x86_64' as const, 'aarch64'),
            ...{ machineType: name, cpuModel: name, cpuFeatures: fc.array(name) },
          },
          { requiredKeys: ['architecture', 'machineType', 'cpuModel'] },
        ),
        cpus: fc.integer({ min: 1, max: 255 }),
        memoryMebibytes: id,
        kernelPath: text,
        initrdPath: text,
        kernelArguments: text,
        mac: text,
        gateways: nodes,
        ttlMs: id,
        unprotected: fc.constantFrom('continue' as const, 'hold'),
      },
      {
        requiredKeys: [
          ...(['self', 'id', 'certificate', 'isFirst', 'isNew', 'bootEpoch'] as const),
          ...(['accelerator', 'cpus', 'memoryMebibytes'] as const),
          ...(['kernelPath', 'initrdPath', 'kernelArguments', 'gateways', 'ttlMs'] as const),
          'unprotected',
        ],
      },
    ),
  }),
  surroundings: fc.record({
    surroundings: fc.record({
      gateways: nodes,
      peers: nodes,
      listen: texts,
      reachable: texts,
      members: fc.array(fc.record({ node, until: figure }), { maxLength: 3 }),
      connected: nodes,
      keepers: nodes,
    }),
  }),
  asked: fc.record({ id, from: node, question: bytes }),
  answer: fc.record({ id, answer: bytes }),
  refusal: fc.record({ id, failure }),
  move: fc.record({ to: node, epoch: text, attempt: text }),
  fail: fc.record({ epoch: text }),
  verify: fc.record({ id, checkpoints: id }),
  'cancel-verify': fc.constant({}),
  heard: fc.record({ nodes }),
  stalled: fc.record({ ms: id }),
  grants: fc.record({ epoch, serial: id, grants: fc.array(fc.tuple(node, grant)) }),
  'review-memory': fc.constant({}),
  turn: fc.record({ id: fc.nat() }),
  end: fc.record({ what: fc.constantFrom('guest' as const, 'host') }),
}

function messagesOf<Of extends Message>(rests: Rests<Of>): fc.Arbitrary<Of> {
  const entries = Object.entries<fc.Arbitrary<object>>(rests)
  return fc.oneof(...entries.map(([type, rest]) => rest.map((one) => ({ type, ...one }) as Of)))
}

/** Encodes a message with one value replaced, or with one field added. */
function altered(message: Message, { at, by }: { at: number; by: unknown }): Uint8Array {
  const value = JSON.parse(Buffer.from(encodeControl(message)).toString()) as object
  const places: [object, string][] = []
  const visit = (inner: unknown): void => {
    if (typeof inner !== 'object' || inner === null) return
    for (const key of [...Object.keys(inner), 'more']) places.push([inner, key])
    Object.values(inner).forEach(visit)
  }
  visit(value)
  const [place, key] = places[at % places.length] ?? [value, 'more']
  Object.assign(place, { [key]: by })
  return Buffer.from(JSON.stringify(value))
}

describe.each([
  { what: 'from a host', messages: messagesOf(fromHost), decode: decodeFromHost },
  { what: 'to a host', messages: messagesOf(toHost), decode: decodeToHost },
] as { what: string; messages: fc.Arbitrary<Message>; decode: (bytes: Uint8Array) => Message }[])(
  'a message $what',
  ({ messages, decode }) => {
    /** Asserts that the input is either decoded or refused with a documented error. */
    const check = (input: Uint8Array): void => {
      let message: Message
      try {
        message = decode(input)
      } catch (error) {
        expect(error instanceof SyntaxError || error instanceof ZodError, String(error)).toBe(true)
        return
      }
      expect(decode(encodeControl(message))).toEqual(message)
    }

    it('survives encoding and decoding', async () => {
      await fc.assert(
        fc.property(messages, (message) => {
          expect(decode(encodeControl(message))).toEqual(message)
        }),
      )
    })

    it('may have unknown fields, which are dropped', async () => {
      await fc.assert(
        fc.property(messages, fc.jsonValue(), (message, more) => {
          const inner = Object.entries(message).map(([key, value]: [string, unknown]) => {
            const isPlain = value instanceof Object && value.constructor === Object
            return [key, isPlain ? { ...value, more } : value]
          })
          const newer = { ...Object.fromEntries(inner), more } as Message
          expect(decode(encodeControl(newer))).toEqual(message)
        }),
      )
    })

    it('that is damaged decodes to a valid message or is rejected', async () => {
      await fc.assert(
        fc.property(messages, fc.nat(), fc.jsonValue(), (message, at, by) => {
          check(altered(message, { at, by }))
        }),
        { numRuns: 1_000 },
      )
      await fc.assert(fc.property(fc.uint8Array(), check))
      await fc.assert(
        fc.property(messages, fc.nat(), (message, length) => {
          const encoded = encodeControl(message)
          check(encoded.subarray(0, length % encoded.length))
        }),
      )
    })
  },
)
