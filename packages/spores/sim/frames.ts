/** The messages between simulated machines, each tagged with its purpose. */
import { decodeMessage, encodeMessage, type Message } from '@mycelium/raft'
import { ByteReader, ByteWriter } from '@mycelium/raft/core'
import type { PrimaryAnswer, PrimaryRequest } from '../src/core/protocol/model.ts'
import type { AskedRequest } from '../src/core/server/primary-server.ts'
import { decodeAnswers, decodeRequests, encodeAnswers, encodeRequests } from '../src/wire.ts'

export type Frame =
  | { readonly type: 'raft'; readonly group: string; readonly messages: readonly Message[] }
  /** `id` is unique to one run of the sender. */
  | { readonly type: 'ask'; readonly id: number; readonly requests: readonly PrimaryRequest[] }
  /** `group` is the responder's group. Only the invariant checker reads it. */
  | {
      readonly type: 'answer'
      readonly id: number
      readonly group: string
      readonly answers: readonly PrimaryAnswer[]
    }
  /** `number` increases with each message that one run of a process sends to one peer. */
  | { readonly type: 'lease'; readonly number: number; readonly message: Uint8Array }

/** A frame as the receiver decodes it. */
export type ReceivedFrame =
  | Exclude<Frame, { readonly type: 'ask' }>
  | { readonly type: 'ask'; readonly id: number; readonly requests: readonly AskedRequest[] }

const TYPES = ['raft', 'ask', 'answer', 'lease'] as const
const FRAME_BYTES_MAX = 2 ** 24
const MESSAGES_MAX = 4_096
const GROUP_BOUNDS = { max: 64 } as const

export function encodeFrame(frame: Frame): Uint8Array {
  const writer = new ByteWriter()
  writer.number(TYPES.indexOf(frame.type))
  switch (frame.type) {
    case 'raft':
      writer.text(frame.group, GROUP_BOUNDS)
      writer.list(MESSAGES_MAX, frame.messages, (one) => writer.bytes(encodeMessage(one)))
      break
    case 'ask':
      writer.number(frame.id)
      writer.bytes(encodeRequests(frame.requests))
      break
    case 'answer':
      writer.number(frame.id)
      writer.text(frame.group, GROUP_BOUNDS)
      writer.bytes(encodeAnswers(frame.answers))
      break
    case 'lease':
      writer.number(frame.number)
      writer.bytes(frame.message)
  }
  return writer.result
}

export function decodeFrame(bytes: Uint8Array): ReceivedFrame {
  const reader = new ByteReader(bytes, FRAME_BYTES_MAX)
  const type = reader.oneOf(TYPES)
  switch (type) {
    case 'raft': {
      const group = reader.text(GROUP_BOUNDS)
      const one = (): Message => decodeMessage(reader.view(FRAME_BYTES_MAX))
      return { type, group, messages: reader.list(MESSAGES_MAX, one) }
    }
    case 'ask':
      return { type, id: reader.number(), requests: decodeRequests(reader.view(FRAME_BYTES_MAX)) }
    case 'answer': {
      const [id, group] = [reader.number(), reader.text(GROUP_BOUNDS)]
      return { type, id, group, answers: decodeAnswers(reader.view(FRAME_BYTES_MAX)) }
    }
    case 'lease':
      return { type, number: reader.number(), message: reader.view(FRAME_BYTES_MAX) }
  }
}
