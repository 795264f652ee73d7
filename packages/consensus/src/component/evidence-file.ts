/** Encodes evidence as text that survives mail, chat and editors. */
import { UsageError } from '@mycelium/component'
import { decodeText } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import type { Evidence } from '../core/evidence.ts'
import { checkDossier, decodeDossier, type Dossier, encodeDossier } from '../documents.ts'
import { MalformedError, UnprovenError } from '../errors.ts'
import type { Hash } from '../wire.ts'
import { asOneWord } from './terms.ts'

/** The maximum file size, which fits the longest dossier in base64 and UTF-16. */
export const EVIDENCE_FILE_BYTES_MAX = 2 ** 27

const BEGIN = '-----BEGIN MYCELIUM EVIDENCE-----'
const END = '-----END MYCELIUM EVIDENCE-----'

const FAULT_TEXTS: Readonly<Record<Evidence['type'], string>> = {
  votes: 'signed two conflicting votes',
  commitments: 'committed itself to two results of one task',
  seals: 'signed two seals for one task',
  opening: 'revealed another result than it had committed itself to',
  result: 'signed a result that the members of this log have found wrong',
}

export interface Verdict {
  readonly against: readonly NodeId[]
  readonly type: Evidence['type']
  readonly what: string
  /** The network's name, as the log gives it. */
  readonly network: string
  readonly log: Hash
}

export function evidenceFileOf(dossier: Dossier): string {
  const lines =
    Buffer.from(encodeDossier(dossier))
      .toString('base64')
      .match(/.{1,64}/g) ?? []
  return [BEGIN, ...lines, END].join('\n')
}

/**
 * Verifies a file of evidence.
 * @param expected - the id of the log that it must come from
 * @throws {UsageError} the file holds no evidence
 * @throws {UnprovenError} it proves nothing, belongs to another log, or needs `expected`
 */
export function checkEvidenceFile(file: Uint8Array, expected?: string): Verdict {
  if (expected !== undefined && !/^[0-9a-f]{64}$/i.test(expected)) {
    throw new UsageError('--log takes the 64 hexadecimal digits that mycelium decisions shows')
  }
  const bytes = bytesIn(decodeText(file))
  try {
    const dossier = decodeDossier(bytes)
    const { log, culprits: against } = checkDossier(dossier)
    if ((expected?.toLowerCase() ?? log) !== log)
      throw new UnprovenError(`it is from another log, ${log}`)
    const { type } = dossier.evidence
    if (type === 'result' && expected === undefined) {
      throw new UnprovenError(
        'it depends on its log, and anybody can found one. ' +
          'Add --log with the id that mycelium decisions shows on a node that you trust',
      )
    }
    const network = asOneWord(dossier.lineage.genesis.name)
    return { against, type, what: FAULT_TEXTS[type], network, log }
  } catch (cause) {
    if (!(cause instanceof MalformedError || cause instanceof UnprovenError)) throw cause
    const why =
      cause instanceof MalformedError ? 'it was changed, or is of a newer version' : cause.message
    throw new UnprovenError(`the file proves nothing: ${why}`, { cause })
  }
}

function bytesIn(text: string): Uint8Array {
  const [, rest, more] = text.split(BEGIN, 3)
  if (rest === undefined)
    throw new UsageError('the file has no evidence: mycelium evidence export ID FILE makes one')
  if (more !== undefined)
    throw new UsageError('the file has several pieces of evidence: check each alone')
  if (!rest.includes(END)) throw new UsageError('the evidence is cut off: its last line is missing')
  // Strip JSON-escaped line ends and the quote marks of mail.
  const base64 = rest.slice(0, rest.indexOf(END)).replace(/\\[nr]|[\s>]/g, '')
  return new Uint8Array(Buffer.from(base64, 'base64'))
}
