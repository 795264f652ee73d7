/**
 * The messages that exchange a join code for a token, in their order: `hello` from the joiner,
 * `share`, `proof` from the joiner, and `token`. The issuer may send `refused` instead of either.
 */
import {
  CODE_SESSION_BYTES,
  CODE_TAG_CHARS,
  CODE_TRIES_MAX,
  KEY_BYTES,
  WIRE_FRAME_BYTES_MAX,
} from '../constants.ts'
import { readDocument } from './fields.ts'
import type { CodeRefusal } from './model.ts'

export type CodeMessage =
  | {
      readonly kind: 'hello'
      readonly tag: string
      readonly session: Uint8Array
      readonly share: Uint8Array
    }
  | { readonly kind: 'share'; readonly share: Uint8Array }
  | { readonly kind: 'proof'; readonly mac: Uint8Array }
  | { readonly kind: 'token'; readonly sealed: Uint8Array }
  /** A refusal is not authenticated. `triesLeft` has a meaning only if the reason is `wrong`. */
  | { readonly kind: 'refused'; readonly reason: CodeRefusal; readonly triesLeft: number }

const KINDS = ['hello', 'share', 'proof', 'token', 'refused'] as const
const REFUSALS = ['unknown', 'wrong', 'locked', 'expired', 'used', 'failed'] as const

/** @throws {DocumentError} `ERR_IDENTITY_DOCUMENT` */
export function decodeCodeMessage(bytes: Uint8Array): CodeMessage {
  const bytesMax = WIRE_FRAME_BYTES_MAX
  return readDocument('join code message', { bytes, bytesMax }, (fields): CodeMessage => {
    const kind = fields.oneOf('kind', KINDS)
    switch (kind) {
      case 'hello':
        return {
          kind,
          tag: fields.text('tag', { min: CODE_TAG_CHARS, max: CODE_TAG_CHARS }),
          session: fields.bytes('session', CODE_SESSION_BYTES),
          share: fields.bytes('share', KEY_BYTES),
        }
      case 'share':
        return { kind, share: fields.bytes('share', KEY_BYTES) }
      case 'proof':
        return { kind, mac: fields.bytes('mac', KEY_BYTES) }
      case 'token':
        return { kind, sealed: fields.bytes('sealed', { max: bytesMax }) }
      case 'refused':
        return {
          kind,
          reason: fields.oneOf('reason', REFUSALS),
          triesLeft: fields.integer('triesLeft', { max: CODE_TRIES_MAX }),
        }
    }
  })
}
