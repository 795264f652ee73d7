import assert from 'node:assert/strict'
import type { ComplianceCase, NodeId } from '../base.ts'
import type { MessageTransport, MessageTransportEvents } from '../message-transport.ts'
import { bytesOf, Conditions, textOf, turn } from './case-kit.ts'
import type { MessageTransportSetup } from './message-transport-setup.ts'

/** The event loop turns that {@link rest} waits: more than any transport needs to misbehave. */
const IDLE_TURNS = 200

/** The context of most cases: the setup and its three members. */
export interface TransportContext {
  readonly setup: MessageTransportSetup
  readonly a: MessageTransport
  readonly b: MessageTransport
  readonly c: MessageTransport
}

export function transportCase(
  name: string,
  body: (context: TransportContext) => Promise<void>,
): ComplianceCase<MessageTransportSetup> {
  return {
    name,
    run: async (make) => {
      await using setup = await make()
      const [a, b, c] = setup.transports
      assert.ok(a !== undefined && b !== undefined && c !== undefined, 'three members are needed')
      await body({ setup, a, b, c })
    },
  }
}

/** Collects the messages that a member receives from now on. */
export class Inbox {
  readonly messages: { from: NodeId; message: Uint8Array }[] = []
  readonly #conditions = new Conditions()

  constructor(transport: MessageTransport) {
    transport.addEventListener('message', ({ detail }) => {
      this.messages.push(detail)
      this.#conditions.check()
    })
  }

  get texts(): string[] {
    return this.messages.map(({ message }) => textOf(message))
  }

  /** Waits until `count` messages came; the runner's time limit is the deadline. */
  async until(count: number): Promise<void> {
    await this.#conditions.until(() => this.messages.length >= count)
  }
}

/** Returns a message whose bytes all depend on `seed`, so that any mix-up is detected. */
export function patterned(length: number, seed: number): Uint8Array {
  return Uint8Array.from({ length }, (_, index) => (index * 31 + (index >> 8) + seed) & 0xff)
}

/** Asserts that two buffers are equal, without printing them on failure. */
export function assertBytes(got: Uint8Array, wanted: Uint8Array): void {
  assert.equal(got.length, wanted.length)
  assert.ok(Buffer.from(got).equals(wanted), 'other bytes than those sent')
}

export async function rejectsWith(
  promise: Promise<unknown>,
  wanted: { readonly code: string; readonly remoteCode?: string },
): Promise<void> {
  await assert.rejects(promise, (error: unknown) => {
    assert.ok(error instanceof Error && 'code' in error, String(error))
    assert.equal(error.code, wanted.code, String(error))
    if (wanted.remoteCode !== undefined) {
      assert.ok('remoteCode' in error)
      assert.equal(error.remoteCode, wanted.remoteCode)
    }
    return true
  })
}

/** Resolves with the detail of the next event of that type. */
export function nextEvent<Type extends keyof MessageTransportEvents>(
  transport: MessageTransport,
  type: Type,
): Promise<MessageTransportEvents[Type]> {
  return new Promise((resolve) => {
    transport.addEventListener(type, ({ detail }) => resolve(detail), { once: true })
  })
}

/** A handler that records requests and holds each until `answer` is called. */
export class SlowHandler {
  readonly questions: { from: NodeId; text: string; signal: AbortSignal }[] = []
  readonly #answers: ((text: string) => void)[] = []
  readonly #conditions = new Conditions()
  readonly remove: () => void

  constructor(transport: MessageTransport) {
    this.remove = transport.handle(async (from, message, { signal }) => {
      const { promise, resolve } = Promise.withResolvers<string>()
      this.questions.push({ from, text: textOf(message), signal })
      this.#answers.push(resolve)
      this.#conditions.check()
      return bytesOf(await promise)
    })
  }

  async until(count: number): Promise<void> {
    await this.#conditions.until(() => this.questions.length >= count)
  }

  answer(index: number): void {
    const { text } = this.questions[index] ?? { text: 'nothing was asked' }
    this.#answers[index]?.(`answer to ${text}`)
  }

  answerAll(): void {
    for (const index of this.#answers.keys()) this.answer(index)
  }
}

/** Returns whether a promise is still pending after {@link rest}. */
export async function isOpen(promise: Promise<unknown>): Promise<boolean> {
  let open = true
  const close = (): void => {
    open = false
  }
  promise.then(close, close)
  await rest()
  return open
}

/** Waits long enough for a faulty transport to misbehave. */
export async function rest(): Promise<void> {
  for (let turns = 0; turns < IDLE_TURNS; turns++) await turn()
}
