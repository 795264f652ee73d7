/**
 * The notes in which replicas tell each other about witnesses. They are one-way messages of the
 * `primary` protocol, which versions without witnesses ignore. A note grants no rights, and the
 * record in it is verified.
 */
import { isDeepStrictEqual } from 'node:util'
import { type ByteReader, ByteWriter, type RaftId } from '@mycelium/raft/core'
import { MESSAGE_BYTES_MAX, WITNESSES_MAX, RECORD_BYTES_MAX } from '../constants.ts'
import { NAME_BOUNDS } from '../core/protocol/response-codec.ts'
import { type VoterReport, TROUBLES, VOTE_STATES } from '../core/witness/pair-standing.ts'
import { decodeAll } from '../core/protocol/operation-codec.ts'

export interface Note {
  /** The sender's Raft id, whose disk belongs to one group. */
  readonly from: RaftId
  /** True if the sender is stopping and has sent its last Raft message. */
  readonly isLeaving: boolean
  /** The ids of the witnesses that the sender knows. */
  readonly places: readonly string[]
  /** The sender's reports about its witness voters. A leader includes those that it offers. */
  readonly reports: readonly VoterReport[]
}

/** The maximum length of a witness's error message. */
export const ERROR_CHARS_MAX = 400

const KINDS = ['note'] as const
const ERROR_BOUNDS = { max: 3 * ERROR_CHARS_MAX } as const
/** The maximum number of reports: one offer for each witness, and two that vote. */
const REPORTS_MAX = WITNESSES_MAX + 2

export function encodeNote({ from, isLeaving, places, reports }: Note): Uint8Array {
  const writer = new ByteWriter()
  writer.number(KINDS.indexOf('note'))
  writer.text(from, NAME_BOUNDS)
  writer.flag(isLeaving)
  writer.list(WITNESSES_MAX, places, (place) => writer.text(place, NAME_BOUNDS))
  writer.list(REPORTS_MAX, reports, (report) => writeReport(writer, report))
  return writer.result
}

/** @throws {SporesWireError} `ERR_SPORES_WIRE` */
export function decodeNote(message: Uint8Array): Note {
  return decodeAll(message, MESSAGE_BYTES_MAX, (reader) => {
    reader.oneOf(KINDS)
    return {
      from: reader.text(NAME_BOUNDS),
      isLeaving: reader.flag(),
      places: reader.list(WITNESSES_MAX, () => reader.text(NAME_BOUNDS)),
      reports: reader.list(REPORTS_MAX, () => readReport(reader)),
    }
  })
}

/** Returns true if two notes have the same encoding, apart from how long a trouble has lasted. */
export function isSameNews(one: Note, other: Note): boolean {
  return (
    one.from === other.from &&
    one.isLeaving === other.isLeaving &&
    one.places.length === other.places.length &&
    one.places.every((place, at) => place === other.places[at]) &&
    one.reports.length === other.reports.length &&
    one.reports.every((report, at) => isSameReport(report, other.reports[at]))
  )
}

function isSameReport(one: VoterReport, other: VoterReport | undefined): boolean {
  return (
    one.third === other?.third &&
    one.other === other.other &&
    one.isSettled === other.isSettled &&
    one.isAlone === other.isAlone &&
    one.vote === other.vote &&
    one.slowestMs === other.slowestMs &&
    one.trouble?.why === other.trouble?.why &&
    one.trouble?.error === other.trouble?.error &&
    one.probes.asked === other.probes.asked &&
    one.probes.answered === other.probes.answered &&
    one.probes.written === other.probes.written &&
    one.probes.isShared === other.probes.isShared &&
    (one.newest === other.newest || isDeepStrictEqual(one.newest, other.newest))
  )
}

function writeReport(writer: ByteWriter, report: VoterReport): void {
  writer.optional(report.newest, ({ number, at, bytes }) => {
    writer.number(number)
    writer.number(at)
    writer.bytes(bytes)
  })
  writer.optional(report.trouble, ({ why, error }) => {
    writer.number(TROUBLES.indexOf(why))
    writer.optional(error, (words) => writer.text(words, ERROR_BOUNDS))
  })
  writer.text(report.third, NAME_BOUNDS)
  writer.text(report.other, NAME_BOUNDS)
  writer.flag(report.isSettled)
  writer.flag(report.isAlone)
  writer.number(VOTE_STATES.indexOf(report.vote))
  writer.number(report.troubleMs)
  writer.number(report.slowestMs)
  writer.number(report.probes.asked)
  writer.number(report.probes.answered)
  writer.number(report.probes.written)
  writer.flag(report.probes.isShared)
}

function readReport(reader: ByteReader): VoterReport {
  const newest = reader.optional(() => {
    return { number: reader.number(), at: reader.number(), bytes: reader.bytes(RECORD_BYTES_MAX) }
  })
  const trouble = reader.optional(() => {
    const why = reader.oneOf(TROUBLES)
    const error = reader.optional(() => reader.text(ERROR_BOUNDS))
    return { why, ...(error !== undefined && { error }) }
  })
  return {
    ...(newest && { newest }),
    ...(trouble && { trouble }),
    third: reader.text(NAME_BOUNDS),
    other: reader.text(NAME_BOUNDS),
    isSettled: reader.flag(),
    isAlone: reader.flag(),
    vote: reader.oneOf(VOTE_STATES),
    troubleMs: reader.number(),
    slowestMs: reader.number(),
    probes: {
      asked: reader.number(),
      answered: reader.number(),
      written: reader.number(),
      isShared: reader.flag(),
    },
  }
}
