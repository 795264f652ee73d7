/** The format of a witness voter's record: CBOR, signed together with its path and its pair. */
import { decodeCanonical, encodeCanonical } from '@mycelium/identity'
import type { RaftId } from '@mycelium/raft'
import { RECORD_BYTES_MAX } from '../constants.ts'
import type { VoteRecord } from '../core/witness/witness-vote.ts'
import { nodeOf } from '../core/membership/leader-membership.ts'
import { addressOf } from '../core/witness/witness-names.ts'
import { SporesRecordError } from '../errors.ts'
import { readRecord, signRecord } from '../records/records.ts'
import type { ThirdDeps } from './witness-types.ts'

/** A witness voter and the two members that it belongs to. */
export interface Pairing {
  readonly third: RaftId
  readonly self: RaftId
  readonly other: RaftId
}

/** A record that has not been verified yet. */
export interface RecordBytes {
  readonly number: number
  readonly bytes: Uint8Array
}

export type StoredRecord = VoteRecord & RecordBytes

/** @param file - a record's number, or another file name in the voter's directory */
export function pathOf(third: RaftId, file: number | string): string {
  return `third-${addressOf(third).name}/${file}`
}

export function signVote(
  { signer, network }: Pick<ThirdDeps, 'signer' | 'network'>,
  pairing: Pairing,
  record: VoteRecord,
): StoredRecord {
  const { number, holder = null, life, end, at } = record
  const { term, index } = end
  const content = encodeCanonical({ pair: pairOf(pairing), holder, life, term, index })
  const key = pathOf(pairing.third, number)
  return { ...record, bytes: signRecord(signer, { network, key }, { at, content }) }
}

/**
 * Verifies and decodes a record.
 *
 * @throws {SporesRecordError} `ERR_SPORES_RECORD` if neither machine of the pair wrote it at this
 * path
 */
export function readVote(
  { crypto, network, writerOf }: Pick<ThirdDeps, 'crypto' | 'network' | 'writerOf'>,
  pairing: Pairing,
  { number, bytes }: RecordBytes,
): StoredRecord {
  const key = pathOf(pairing.third, number)
  const { writer, at, content } = readRecord(crypto, { network, key }, bytes)
  const { pair, holder, life, term, index } = fieldsOf(key, content)
  const isWriter = (id: RaftId): boolean => (writerOf?.(nodeOf(id)) ?? nodeOf(id)) === writer
  const isOfPair = pair === pairOf(pairing) && membersOf(pairing).some(isWriter)
  if (!isOfPair) throw new SporesRecordError(key, 'it is of another pair')
  const isHolder = holder === null || (typeof holder === 'string' && isWriter(holder))
  if (!isHolder || typeof life !== 'string' || !isCount(term) || !isCount(index)) {
    throw new SporesRecordError(key, 'it lacks a field')
  }
  return { number, holder: holder ?? undefined, life, end: { term, index }, at, bytes }
}

function fieldsOf(key: string, content: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    return { ...(decodeCanonical(content, { bytesMax: RECORD_BYTES_MAX }) as object) }
  } catch (cause) {
    throw new SporesRecordError(key, 'it cannot be read', { cause })
  }
}

function isCount(value: unknown): value is number {
  return typeof value === 'number' && value >= 0
}

function membersOf({ self, other }: Pairing): readonly RaftId[] {
  return [self, other].sort()
}

function pairOf(pairing: Pairing): string {
  return membersOf(pairing).join(' ')
}
