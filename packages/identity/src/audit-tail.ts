/** Recovery of an audit log: reads and checks its end, and truncates a torn write. */
import { stat } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { join } from 'node:path'
import { AUDIT_HEAD_BYTES_MAX, AUDIT_HEAD_NAME, listSegments, segmentPath } from './audit-files.ts'
import { AuditChecker } from './core/audit-checker.ts'
import { FRAME_EXTRA_BYTES, decodeAuditPayload, frameAt } from './core/audit-codec.ts'
import type { AuditInput, AuditSegment } from './core/audit.ts'
import type { Crypto, Signer } from './core/model.ts'
import { openPrivateFile, readPrivateFile } from './disk/private-paths.ts'
import { AuditDamagedError } from './disk-errors.ts'
import { DocumentError } from './errors.ts'
import { areEqual } from './wire.ts'

export interface OpenSegment {
  readonly first: number
  readonly handle: FileHandle
  length: number
}

export interface AuditFound {
  readonly input: Extract<AuditInput, { kind: 'resume' }>
  readonly file: OpenSegment
}

/** Checks the last segment and truncates a torn tail. `verifyAudit` checks all segments. */
export async function findTail(
  folder: string,
  crypto: Crypto,
  { signer, formerSigner }: { readonly signer: Signer; readonly formerSigner?: Signer },
): Promise<AuditFound | undefined> {
  const headPath = join(folder, AUDIT_HEAD_NAME)
  const headFile = await readPrivateFile(headPath, AUDIT_HEAD_BYTES_MAX)
  const head = headFile && Uint8Array.from(headFile)
  const firsts = await listSegments(folder)
  const first = firsts.at(-1)
  if (first === undefined) {
    if (head === undefined) return undefined
    throw new AuditDamagedError(headPath, 0, 'the head file exists, but there are no entries')
  }
  const path = segmentPath(folder, first)
  const handle = await openPrivateFile(path, { access: 'write' })
  if (handle === undefined) throw new AuditDamagedError(path, 0, 'it is gone')
  try {
    const bytes = Uint8Array.from(await handle.readFile())
    const checker = new AuditChecker(crypto, { head, publicKey: signer.publicKey })
    checker.addSegment({ first, bytes, isLast: true })
    const { tail } = checker
    if (checker.problem?.kind === 'head') {
      throw new AuditDamagedError(headPath, 0, checker.problem.message)
    }
    checkTail(checker, { path, crypto, bytes, first })
    const last = checkHead(head, tail.number, headPath)
    const key = tail.key ?? last?.key
    const own = [signer, formerSigner].find((one) =>
      areEqual(one?.publicKey ?? NO_KEY, key ?? NO_KEY),
    )
    if (own === undefined) throw new AuditDamagedError(path, 0, 'it is signed by another key')
    const tornBytes = bytes.length - tail.length
    if (tornBytes > 0) {
      await handle.truncate(tail.length)
      await handle.datasync()
    }
    const segments = await measure(folder, firsts, tail.length)
    const former = own === signer ? {} : { former: own }
    return {
      input: { kind: 'resume', tail: { ...tail, segments }, tornBytes, ...former },
      file: { first, handle, length: tail.length },
    }
  } catch (error) {
    await handle.close()
    throw error
  }
}

const NO_KEY = new Uint8Array(0)

/** @throws {AuditDamagedError} the damage is more than a torn tail */
function checkTail(
  { problem, tail }: AuditChecker,
  {
    path,
    crypto,
    bytes,
    first,
  }: {
    readonly path: string
    readonly crypto: Crypto
    readonly bytes: Uint8Array
    readonly first: number
  },
): void {
  if (problem === undefined) return
  const offset = problem.at?.offset ?? 0
  const isTail = (problem.kind === 'torn' || problem.kind === 'changed') && tail.number >= first
  if (!isTail) throw new AuditDamagedError(path, offset, problem.message)
  // A valid frame after the damage means that this one was durable, so no crash tore it.
  for (let next = offset; next + FRAME_EXTRA_BYTES < bytes.length; next++) {
    if (typeof frameAt(crypto, bytes, next) === 'string') continue
    throw new AuditDamagedError(path, offset, problem.message)
  }
}

/** @throws {AuditDamagedError} the entry that the head names is not in the log */
function checkHead(
  head: Uint8Array | undefined,
  last: number,
  path: string,
): { readonly key: Uint8Array | undefined } | undefined {
  if (head === undefined) {
    // The first entry becomes durable before the first head does.
    if (last === 1) return undefined
    throw new AuditDamagedError(path, 0, 'it is not there')
  }
  try {
    const { number, key, nextKey } = decodeAuditPayload(head).body
    if (number <= last) return { key: nextKey ?? key }
    const what = `the log ends with entry ${last}, and entry ${number} was signed`
    throw new AuditDamagedError(path, 0, what)
  } catch (cause) {
    if (!(cause instanceof DocumentError)) throw cause
    throw new AuditDamagedError(path, 0, cause.message, { cause })
  }
}

async function measure(
  folder: string,
  firsts: readonly number[],
  lastBytes: number,
): Promise<readonly AuditSegment[]> {
  return await Promise.all(
    firsts.map(async (first, index) => ({
      first,
      bytes:
        index === firsts.length - 1 ? lastBytes : (await stat(segmentPath(folder, first))).size,
    })),
  )
}
