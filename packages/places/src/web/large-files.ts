/** Reads large files and their parts over HTTP (RFC 9110, section 14). */
import { STORE_FILE_BYTES_MAX } from '../constants.ts'
import type { FilePart } from '../types.ts'
import type { HttpRequest, HttpResponse } from './http-client.ts'

export function largeGet(path: string, part: FilePart | undefined): HttpRequest {
  const headers = part && { range: `bytes=${part.offset}-${part.offset + part.length - 1}` }
  return { method: 'GET', path, bytesMax: STORE_FILE_BYTES_MAX, ...(headers && { headers }) }
}

/** Returns the bytes that {@link largeGet} asked for, or undefined if the request has failed. */
export function contentOf(
  { status, body }: HttpResponse,
  part: FilePart | undefined,
): Uint8Array | undefined {
  if (status === 206) return body
  if (status === 416) return new Uint8Array()
  if (status !== 200) return undefined
  // A server may ignore the range.
  return part ? body.subarray(part.offset, part.offset + part.length) : body
}
