import type { StreamInput } from '../../src/wire.ts'
import { toBase64 } from './base64.ts'

/** The most input in one request. A long paste takes several. */
const CHUNK_BYTES = 32_768

/**
 * Returns a function that passes bytes and messages to a running command. It sends one request at a
 * time, which keeps the order. Bytes that wait go out together.
 */
export function orderedInput(
  send: (input: StreamInput) => Promise<unknown>,
  onLost: (error: Error) => void,
): (input: Uint8Array | StreamInput) => void {
  const waiting: number[] = []
  let last: Promise<unknown> = Promise.resolve()
  const flush = async (): Promise<void> => {
    const bytes = Uint8Array.from(waiting.splice(0))
    for (let at = 0; at < bytes.length; at += CHUNK_BYTES)
      await send({ bytes: toBase64(bytes.subarray(at, at + CHUNK_BYTES)) })
  }
  return (input) => {
    const isBytes = input instanceof Uint8Array
    if (isBytes) for (const byte of input) waiting.push(byte)
    last = last.then(isBytes ? flush : () => send(input)).catch(onLost)
  }
}
