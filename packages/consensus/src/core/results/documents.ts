/**
 * The documents that requesters (askers) and workers sign. Each names its spec, so it is valid for
 * one task only.
 */
import type { Crypto } from '@mycelium/identity/core'
import type { NodeId, UnixMs } from '@mycelium/interface'
import { MEMBERS_MAX } from '../../constants.ts'
import { bytes, HASH, integer, list, NODE, optional, struct, text, type Hash } from '../../wire.ts'
import { hashOf, isSigned, kind, type Kind, type Signed } from '../signed.ts'
import { FAULTS_MAX, PAYLOAD_BYTES_MAX, PROGRAM_CHARS_MAX } from './bounds.ts'

/** A deterministic computation: a program and its input. */
export interface Task {
  /** The program's name for `compute`, such as the hash of a module. At most 256 characters. */
  readonly program: string
  /** The input, at most 64 MiB. */
  readonly input: Uint8Array
}

/** A request to a set of workers to compute one task. */
export interface Spec {
  readonly asker: NodeId
  readonly program: string
  readonly input: Hash
  readonly inputBytes: number
  /** The t+1 to 2t+1 workers. With no more than that, two results cannot both have t+1. */
  readonly workers: readonly NodeId[]
  /** t, the number of Byzantine workers tolerated. */
  readonly liarsMax: number
  readonly expiresAt: UnixMs
  readonly nonce: Uint8Array
  /** For a final result, the log that decides the seal and the height whose members work. */
  readonly group: { readonly log: Hash; readonly height: number } | undefined
}

/** A reference to a spec. It repeats the expiry, so evidence can be dated without the spec. */
export interface OfSpec {
  readonly spec: Hash
  readonly expiresAt: UnixMs
}

/** A commitment, which binds a worker to a result without revealing it. */
export interface Commitment extends OfSpec {
  readonly digest: Hash
}

/** The requester's closed list of the commitments that count, in the order of the workers. */
export interface Seal extends OfSpec {
  readonly digests: readonly (Hash | undefined)[]
}

/** A worker's reveal, which opens its commitment. */
export interface Opening extends OfSpec {
  readonly seal: Hash
  readonly salt: Uint8Array
  readonly result: Hash
  readonly resultBytes: number
}

/** What a commitment hides. */
export type Hidden = Omit<Opening, 'seal'>
export type ResultName = Pick<Opening, 'result' | 'resultBytes'>

export const NONCE_BYTES = 16
const program = text(PROGRAM_CHARS_MAX)
const payloadBytes = integer(0, PAYLOAD_BYTES_MAX)
const ofSpec = { expiresAt: integer(), spec: HASH }
const hidden = { ...ofSpec, salt: bytes(32), result: HASH, resultBytes: payloadBytes }

export const SPEC: Kind<Spec> = kind(
  'spec',
  struct<Spec>({
    asker: NODE,
    program,
    input: HASH,
    inputBytes: payloadBytes,
    workers: list(NODE, MEMBERS_MAX, 1),
    liarsMax: integer(0, FAULTS_MAX),
    expiresAt: integer(),
    nonce: bytes(NONCE_BYTES),
    group: optional(struct({ log: HASH, height: integer() })),
  }),
)
export const COMMITMENT: Kind<Commitment> = kind(
  'commitment',
  struct<Commitment>({ ...ofSpec, digest: HASH }),
)
export const SEAL: Kind<Seal> = kind(
  'seal',
  struct<Seal>({ ...ofSpec, digests: list(optional(HASH), MEMBERS_MAX, 1) }),
)
export const OPENING: Kind<Opening> = kind('opening', struct<Opening>({ ...hidden, seal: HASH }))

const DIGEST = kind('digest', struct<Hidden & { worker: NodeId }>({ ...hidden, worker: NODE }))
const TASK = kind('task', struct<Pick<Spec, 'program' | 'input'>>({ program, input: HASH }))

/** Returns a commitment's digest. It covers the worker's id, so a copied one cannot be opened. */
export const digestOf = (crypto: Crypto, worker: NodeId, what: Hidden): Hash =>
  hashOf(crypto, DIGEST, { ...what, worker })

/** Returns a task's hash, which is the same for all specs of one program and input. */
export const taskOf = (crypto: Crypto, spec: Spec): Hash => hashOf(crypto, TASK, spec)

export const isOfSpec = (one: OfSpec, other: OfSpec): boolean =>
  one.spec === other.spec && one.expiresAt === other.expiresAt

export const isSameResult = (one: ResultName, other: ResultName): boolean =>
  one.result === other.result && one.resultBytes === other.resultBytes

export function isSoundSpec(crypto: Crypto, spec: Signed<Spec>): boolean {
  const { asker, workers, liarsMax } = spec.body
  return (
    spec.signer === asker &&
    new Set(workers).size === workers.length &&
    workers.length > liarsMax &&
    workers.length <= 2 * liarsMax + 1 &&
    isSigned(crypto, SPEC, spec)
  )
}

export function isSoundSeal(crypto: Crypto, spec: Spec, seal: Signed<Seal>): boolean {
  const { digests } = seal.body
  return (
    seal.signer === spec.asker &&
    isOfSpec(seal.body, { spec: hashOf(crypto, SPEC, spec), expiresAt: spec.expiresAt }) &&
    digests.length === spec.workers.length &&
    digests.filter((digest) => digest !== undefined).length > spec.liarsMax &&
    isSigned(crypto, SEAL, seal)
  )
}
