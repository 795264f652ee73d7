/** Reads and verifies an audit log, even while its node writes it, or a copy of its directory. */
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import type { AbortOptions } from '@mycelium/interface'
import { ignoring } from '@mycelium/interface/errors'
import {
  AUDIT_HEAD_BYTES_MAX,
  AUDIT_HEAD_NAME,
  AUDIT_SEGMENT_BYTES_MAX,
  listSegments,
  segmentName,
  segmentPath,
} from './audit-files.ts'
import { AuditChecker } from './core/audit-checker.ts'
import type { AuditHead, AuditProblemKind, AuditSummary } from './core/audit-checker.ts'
import { SEGMENT_MAGIC, decodeAuditPayload, frameAt, recordOf } from './core/audit-codec.ts'
import type { AuditRecord } from './core/audit-entry.ts'
import { createCrypto } from './crypto.ts'
import { AuditDamagedError } from './disk-errors.ts'
import { bytesOfText, textOf } from './wire.ts'

/**
 * Verification is retried, because a live log may drop a segment or be in the middle of a write.
 */
const ATTEMPTS_MAX = 3

export interface VerifyAuditInit {
  /** The public key of the node that must own the log. */
  readonly publicKey: Uint8Array
  /**
   * A head from an earlier verdict, stored elsewhere. Without it, a rollback of the whole directory
   * goes undetected.
   */
  readonly expected?: AuditHead
}

export type AuditVerdict =
  | ({ readonly ok: true } & AuditSummary)
  | {
      readonly ok: false
      readonly kind: AuditProblemKind
      /** A one-line description of the problem. */
      readonly message: string
      /** The file in which the problem first shows. Absent if it is in no existing file. */
      readonly file?: string
      /** The byte offset in that file. */
      readonly offset?: number
    }

/**
 * Verifies that nothing in the log was removed or changed. The README states the limits.
 *
 * @throws the file system's error if the directory is missing or unreadable
 */
export async function verifyAudit(
  folder: string,
  init: VerifyAuditInit,
  { signal }: AbortOptions = {},
): Promise<AuditVerdict> {
  for (let attempt = 1; ; attempt++) {
    signal?.throwIfAborted()
    const isLastAttempt = attempt === ATTEMPTS_MAX
    try {
      const verdict = await verifyOnce(folder, init, signal)
      if (verdict.ok || verdict.kind !== 'torn' || isLastAttempt) return verdict
    } catch (error) {
      if (isLastAttempt || (error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    }
  }
}

async function verifyOnce(
  folder: string,
  { publicKey, expected }: VerifyAuditInit,
  signal: AbortSignal | undefined,
): Promise<AuditVerdict> {
  // Read the head first, so that the segments contain at least the entry that it names.
  const head = await readHead(folder)
  const checker = new AuditChecker(createCrypto(), { head, publicKey, expected })
  const firsts = await listSegments(folder)
  for (const [index, first] of firsts.entries()) {
    signal?.throwIfAborted()
    const bytes = await readBounded(segmentPath(folder, first), AUDIT_SEGMENT_BYTES_MAX)
    if (!checker.addSegment({ first, bytes, isLast: index === firsts.length - 1 })) break
  }
  const result = checker.result()
  if ('summary' in result) return { ok: true, ...result.summary }
  const { kind, message, at } = result.problem
  if (at !== undefined) {
    return { ok: false, kind, message, file: segmentName(at.segment), offset: at.offset }
  }
  return { ok: false, kind, message, ...(kind === 'head' && { file: AUDIT_HEAD_NAME }) }
}

/**
 * Yields all entries, oldest first. Only checksums are verified.
 *
 * @throws {AuditDamagedError} an entry is damaged
 */
export async function* readAudit(
  folder: string,
  { signal }: AbortOptions = {},
): AsyncGenerator<AuditRecord, void, void> {
  const crypto = createCrypto()
  const firsts = await listSegments(folder)
  for (const [index, first] of firsts.entries()) {
    const path = segmentPath(folder, first)
    const bytes = await readBounded(path, AUDIT_SEGMENT_BYTES_MAX)
    for (let offset = SEGMENT_MAGIC.length; offset < bytes.length;) {
      signal?.throwIfAborted()
      const frame = frameAt(crypto, bytes, offset)
      // The last entry is still being written, or a crash tore it.
      if (frame === 'short' && index === firsts.length - 1) return
      if (typeof frame === 'string') throw new AuditDamagedError(path, offset, 'no entry')
      yield recordOf(decodeAuditPayload(frame.payload))
      offset = frame.end
    }
  }
}

/** Formats a head as `42:9f86d0...`, for storing elsewhere, even on paper. */
export function formatAuditHead({ number, hash }: AuditHead): string {
  return `${number}:${textOf(hash, 'hex')}`
}

/** Parses the output of {@link formatAuditHead}. Returns `undefined` for any other text. */
export function parseAuditHead(text: string): AuditHead | undefined {
  const [number, hash] = text.length > 100 ? [] : text.split(':')
  const bytes = bytesOfText(hash ?? '', 'hex', 64)
  const head = bytes?.length === 32 ? { number: Number(number), hash: bytes } : undefined
  return head !== undefined && formatAuditHead(head) === text ? head : undefined
}

async function readHead(folder: string): Promise<Uint8Array | undefined> {
  return await readBounded(join(folder, AUDIT_HEAD_NAME), AUDIT_HEAD_BYTES_MAX).catch(
    ignoring('ENOENT'),
  )
}

/** Reads at most `bytesMax`. A larger file is not ours, and fails its check. */
async function readBounded(path: string, bytesMax: number): Promise<Uint8Array> {
  const file = await open(path, 'r')
  try {
    const { size } = await file.stat()
    const bytes = new Uint8Array(Math.min(size, bytesMax))
    let done = 0
    while (done < bytes.length) {
      const { bytesRead } = await file.read(bytes, done, bytes.length - done, done)
      if (bytesRead === 0) break
      done += bytesRead
    }
    return bytes.subarray(0, done)
  } finally {
    await file.close()
  }
}
