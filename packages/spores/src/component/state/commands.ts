import {
  base64,
  type Client,
  clientOf,
  type CommandSpecs,
  type InputOf,
  nameOfNode,
  nodeId,
  nothing,
  type OptionsOf,
  type ResultOf,
} from '@mycelium/component'
import * as z from 'zod'

/** The schema of a `PairStanding`: the fault tolerance of two machines with a witness. */
const pairStanding = z.lazy(() =>
  z.object({
    place: z.string().optional(),
    mayDie: z.array(nodeId),
    limit: z
      .object({
        why: z.string(),
        node: nodeId.optional(),
        since: z.number().optional(),
        unreachable: nodeId.optional(),
        error: z.string().optional(),
      })
      .optional(),
    leaseTtlMs: z.number().optional(),
  }),
)

/** The schema of a node's view of the shared state. */
export const primaryStatus = z.lazy(() =>
  z.object({
    phase: z.enum(['client', 'searching', 'waiting', 'member', 'removed', 'failed']),
    group: z.string().optional(),
    leader: nodeId.optional(),
    isLeader: z.boolean(),
    voters: z.int(),
    learners: z.int(),
    /** The revision, in decimal. */
    revision: z.string().optional(),
    pair: pairStanding.optional(),
    /**
     * The elections that this node has called for because the leader's machine did not answer
     * probes, and those after which the leader turned out to be alive.
     */
    probeElections: z.object({ started: z.int(), needless: z.int() }).optional(),
    /** A summary for people. */
    message: z.string(),
  }),
)

/** What the shared state adds to a node's status. */
export interface StateStatus {
  readonly primary: z.output<typeof primaryStatus>
}

const keyText = z.string().refine((text) => {
  const bytes = Buffer.byteLength(text)
  return bytes >= 1 && bytes <= 1_000 && text.isWellFormed()
}, 'must be text of 1 to 1,000 bytes')
const digits = z.string().regex(/^(0|[1-9][0-9]{0,18})$/, 'must be a number')

/** A user's key and value. The key is shown without its `kv/` prefix. */
const keyValue = z.object({
  key: z.string(),
  /** The value, in Base64. */
  value: z.string(),
  createRevision: digits,
  modRevision: digits,
})

const compare = z.union([
  z.strictObject({ key: keyText, modRevision: digits }),
  z.strictObject({ key: keyText, value: base64 }),
])
const mutation = z.lazy(() =>
  z.union([
    z.strictObject({ type: z.literal('put'), key: keyText, value: base64 }),
    z.strictObject({ type: z.literal('delete'), key: keyText }),
    z.strictObject({ type: z.literal('delete'), prefix: z.string().max(1_000) }),
  ]),
)

/** The commands for the shared state. */
export const STATE_COMMANDS = {
  'kv.get': {
    summary: 'Read a key of the shared state, or all keys with a prefix',
    authority: 'read',
    where: 'daemon',
    waitsFor: 'a majority of the voters',
    input: z.lazy(() =>
      z.object({
        key: z.string().max(1_000),
        isPrefix: z.boolean().default(false),
        revision: digits.optional(),
        isStale: z.boolean().default(false),
        limit: z.int().min(1).max(10_000).default(1_000),
        /** With a prefix, start at the first key after this one. */
        after: keyText.optional(),
      }),
    ),
    /** `more` means that keys follow `items`. Large items make a page shorter than `limit`. */
    output: z.lazy(() =>
      z.object({ items: z.array(keyValue), more: z.boolean(), revision: digits }),
    ),
  },
  'kv.txn': {
    summary: 'Compare and change keys of the shared state atomically',
    authority: 'operate',
    where: 'daemon',
    waitsFor: 'a majority of the voters',
    input: z.lazy(() =>
      z.object({
        compare: z.array(compare).max(128).default([]),
        success: z.array(mutation).max(128),
        failure: z.array(mutation).max(128).default([]),
      }),
    ),
    output: z.lazy(() => z.object({ succeeded: z.boolean(), revision: digits })),
  },
  'kv.watch': {
    summary: 'Wait for changes to keys with a prefix',
    authority: 'read',
    where: 'daemon',
    waitsFor: 'changes',
    // A read is followed by up to 30 s of waiting.
    silenceMs: 60_000,
    input: z.lazy(() =>
      z.object({
        prefix: z.string().max(1_000),
        /** The first revision to report. If absent, the watch starts now. */
        from: digits.optional(),
        waitSeconds: z.int().min(0).max(30).default(20),
      }),
    ),
    /** `next` is the `from` of the next request. */
    output: z.lazy(() =>
      z.object({
        changes: z.array(
          z.object({ revision: digits, key: z.string(), current: keyValue.optional() }),
        ),
        next: digits,
      }),
    ),
  },
  'kv.backup': {
    summary: 'Export the whole shared state',
    authority: 'admin',
    where: 'daemon',
    // The whole backup is packed before its first byte is sent.
    silenceMs: 300_000,
    input: nothing,
    /** The backup is in Base64. */
    output: z.lazy(() => z.object({ backup: z.string(), revision: digits })),
  },
  'kv.restore': {
    summary: 'Restore the shared state after permanent quorum loss',
    authority: 'admin',
    where: 'offline',
    isAudited: true,
    auditedFields: [],
    /** The backup is in Base64. Without one, this node's own replica is restored. */
    input: z.lazy(() => z.object({ backup: z.string().optional() })),
    output: z.lazy(() =>
      z.object({
        group: z.string(),
        revision: digits,
        /** Set if the backup is from another network, so only keys and values were imported. */
        imported: z
          .object({
            network: z.string(),
            keyCount: z.int(),
            etcdKeyCount: z.int(),
            leftOut: z.array(
              z.object({ what: z.string(), count: z.int(), names: z.array(z.string()) }),
            ),
          })
          .optional(),
      }),
    ),
  },
  'kv.compare': {
    summary: 'Show which replicas had a newer state than a restore would keep',
    authority: 'read',
    where: 'offline',
    /** The input is that of `kv.restore`. */
    input: z.lazy(() => z.object({ backup: z.string().optional() })),
    output: z.lazy(() =>
      z.object({
        /** The number of valid seed files that were read. Unreachable witnesses are skipped. */
        fileCount: z.int(),
        newer: z.array(
          z.object({ node: z.string(), group: z.string(), revision: digits, writtenAt: z.int() }),
        ),
      }),
    ),
  },
  'members.list': {
    summary: 'List the voters and learners of the shared state',
    access: { role: 'read', on: 'network' },
    authority: 'read',
    where: 'daemon',
    waitsFor: 'the leader',
    input: nothing,
    output: z.lazy(() =>
      z.object({
        group: z.string(),
        leader: nodeId.optional(),
        votersWanted: z.int(),
        members: z.array(
          z.object({
            node: nodeId,
            name: nameOfNode,
            raftId: z.string(),
            role: z.enum(['leader', 'voter', 'learner']),
            isActive: z.boolean().optional(),
            lag: z.int().optional(),
          }),
        ),
      }),
    ),
  },
  'members.change': {
    summary: 'Add, promote, demote or remove a member of the shared state',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['change', 'node'],
    waitsFor: 'a majority of the voters',
    input: z.lazy(() =>
      z.object({ change: z.enum(['add', 'promote', 'demote', 'remove']), node: nodeId }),
    ),
    output: nothing,
  },
  'lease.list': {
    summary: 'List the fencing leases',
    authority: 'read',
    where: 'daemon',
    waitsFor: 'a majority of the voters',
    input: nothing,
    output: z.lazy(() =>
      z.object({
        leases: z.array(
          z.object({
            name: z.string(),
            epoch: digits,
            holder: z.string().optional(),
            ttlMs: z.int(),
            version: digits,
          }),
        ),
      }),
    ),
  },
} as const satisfies CommandSpecs

type Commands = typeof STATE_COMMANDS
export type CommandInput<Name extends keyof Commands> = InputOf<Commands[Name]>
export type CommandResult<Name extends keyof Commands> = ResultOf<Commands[Name]>

/** The client for {@link STATE_COMMANDS}. */
export const runCommand: Client<Commands> = clientOf(STATE_COMMANDS)
export type CommandOptions<Name extends keyof Commands> = OptionsOf<Commands[Name]>
