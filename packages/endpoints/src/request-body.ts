import type { IncomingMessage } from 'node:http'

/** The start of a request body, buffered so that the request can be retried. */
export interface KeptBody {
  readonly chunks: readonly Buffer[]
  /** True if this is the whole body. Otherwise the rest must be read from the request. */
  readonly isWhole: boolean
}

/** Buffers up to `bytesMax`, plus at most one chunk. Rejects if the client disconnects first. */
export async function keepBody(request: IncomingMessage, bytesMax: number): Promise<KeptBody> {
  const chunks: Buffer[] = []
  let bytes = 0
  const { promise, resolve, reject } = Promise.withResolvers<boolean>()
  const take = (chunk: Buffer): void => {
    chunks.push(chunk)
    bytes += chunk.byteLength
    if (bytes > bytesMax) resolve(false)
  }
  const close = (): void => reject(new Error('the client disconnected'))
  const end = (): void => {
    request.off('close', close) // `close` follows at once
    resolve(true)
  }
  request.on('data', take).once('end', end).once('close', close).once('error', reject)
  try {
    return { isWhole: await promise, chunks }
  } finally {
    request.pause()
    request.off('data', take).off('end', end).off('close', close).off('error', reject)
  }
}
