import {
  type Client,
  clientOf,
  type CommandSpecs,
  type InputOf,
  nameOfNode,
  nodeId,
  nothing,
  type ResultOf,
} from '@mycelium/component'
import * as z from 'zod'
import { ROTATED } from './terms.ts'

/** The command timeout. It allows for the log to be founded first. */
const FOUNDING_SILENCE_MS = 120_000

const byId = z.lazy(() =>
  z.object({ id: z.string().regex(/^[0-9a-f]{4,64}$/i, 'must be 4 to 64 hexadecimal digits') }),
)

const archiveId = z.lazy(() => z.string().regex(/^[0-9a-f]{64}$/i, 'must be 64 hexadecimal digits'))

export const logStatus = z.lazy(() =>
  z.object({
    log: z.string(),
    height: z.int(),
    members: z.array(nodeId),
    /** The number of members that are connected and can vote. */
    reached: z.int(),
    quorum: z.int(),
    /** The number of Byzantine members tolerated. 0 means crash faults only. */
    liarsMax: z.int(),
    /** The number of proposals that this member has neither approved nor rejected. */
    waiting: z.int(),
    message: z.string(),
  }),
)

const proposal = z.lazy(() =>
  z.object({
    id: z.string(),
    what: z.string(),
    by: nodeId,
    state: z.enum(['pending', 'rejected', 'decided']),
    /** When it was decided, or else proposed, in milliseconds since 1970. */
    at: z.int(),
    height: z.int().optional(),
    /** The connected members that approve it. Present until it is decided. */
    approvedBy: z.array(nodeId).optional(),
    rejectedBy: z.array(nodeId).optional(),
    /** Why this node refuses to sign it. */
    objection: z.string().optional(),
  }),
)

const VOTING = {
  authority: 'admin',
  where: 'daemon',
  isAudited: true,
  auditedFields: ['id', 'without'],
  silenceMs: FOUNDING_SILENCE_MS,
  output: z.lazy(() => z.object({ proposal, status: logStatus })),
} as const
const READING = { authority: 'read', where: 'daemon' } as const

/** The commands that a node serves for decisions, trust and evidence. */
export const CONSENSUS_COMMANDS = {
  propose: {
    summary: "Propose a change to the full nodes, with this node's approval",
    ...VOTING,
    input: z.lazy(() =>
      z.object({
        change: z.discriminatedUnion('type', [
          z.object({
            type: z.literal('policy'),
            name: z.string().max(64),
            value: z.string().max(64),
          }),
          z.object({ type: z.literal('admit'), node: nodeId, isFull: z.boolean().default(true) }),
          z.object({ type: z.literal('exclude'), node: nodeId }),
          z.object({ type: z.literal('pardon'), node: nodeId }),
          z.object({ type: z.literal('upgrade'), id: archiveId }),
          z.object({
            type: z.literal('component'),
            name: z.string().regex(/^[a-z][a-z0-9-]{0,31}$/, 'must be 1 to 32 of a-z, 0-9 and -'),
            id: archiveId,
          }),
          z.object({ type: z.literal('rotate'), what: z.enum(ROTATED) }),
        ]),
      }),
    ),
  },
  approve: {
    summary: 'Approve a proposal on behalf of this node',
    ...VOTING,
    input: byId,
  },
  reject: { summary: 'Reject a proposal on behalf of this node', ...VOTING, input: byId },
  'decisions.list': {
    summary: 'List active policies, open proposals and recent decisions',
    ...READING,
    input: z.lazy(() => z.object({ last: z.int().min(1).max(1_000).default(20) })),
    output: z.lazy(() =>
      z.object({
        /** The log's status, which is absent if the network has no log yet. */
        status: logStatus.optional(),
        message: z.string(),
        policies: z.record(z.string(), z.string()),
        proposals: z.array(proposal),
      }),
    ),
  },
  'decisions.refound': {
    summary: 'Agree to start a new log from the last state after permanent quorum loss',
    ...VOTING,
    input: z.lazy(() => z.object({ without: z.array(nodeId).max(1_024).default([]) })),
    /** `status` is that of the new log. It is absent while more of `founders` must agree. */
    output: z.lazy(() => z.object({ founders: z.array(nodeId), status: logStatus.optional() })),
  },
  trust: {
    summary: "Show a node's trust history, with certificates",
    ...READING,
    silenceMs: FOUNDING_SILENCE_MS,
    input: z.lazy(() => z.object({ node: nodeId })),
    output: z.lazy(() =>
      z.object({
        node: nodeId,
        name: nameOfNode,
        points: z.int().optional(),
        rank: z.enum(['trusted', 'unproven', 'barred']),
        /** True if its handshakes are refused. */
        isRefused: z.boolean().optional(),
        message: z.string(),
        events: z.array(
          z.object({
            height: z.int(),
            at: z.int(),
            cause: z.string(),
            /** The trust after the event. */
            points: z.int(),
            /** The proof, with `bytes` in base64. It is absent if only time caused the event. */
            certificate: z
              .object({ id: z.string(), signers: z.array(nodeId), bytes: z.string() })
              .optional(),
          }),
        ),
      }),
    ),
  },
  'evidence.list': {
    summary: 'List the evidence in the decision log',
    ...READING,
    input: nothing,
    output: z.lazy(() =>
      z.object({
        evidence: z.array(
          z.object({ id: z.string(), height: z.int(), type: z.string(), against: z.array(nodeId) }),
        ),
      }),
    ),
  },
  'evidence.export': {
    summary: 'Export evidence as text that anyone can verify',
    ...READING,
    input: byId,
    output: z.lazy(() => z.object({ log: z.string(), text: z.string() })),
  },
} as const satisfies CommandSpecs

export type Commands = typeof CONSENSUS_COMMANDS
export type CommandInput<Name extends keyof Commands> = InputOf<Commands[Name]>
export type CommandResult<Name extends keyof Commands> = ResultOf<Commands[Name]>
export type LogStatus = z.output<typeof logStatus>
export type ProposalStatus = z.output<typeof proposal>

/** Sends a consensus command to the daemon. */
export const execute: Client<Commands> = clientOf(CONSENSUS_COMMANDS)
