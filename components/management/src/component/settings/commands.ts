import {
  type Client,
  clientOf,
  type CommandSpecs,
  nameOfNode,
  nodeId,
  nothing,
  ruleTerm,
  wholeNumber,
} from '@mycelium/component'
import * as z from 'zod'
import { acceptedLosses } from '../roll/commands.ts'
import {
  TRY_SECONDS_DEFAULT,
  TRY_SECONDS_MAX,
  TRY_SECONDS_MIN,
  VALUE_CHARS_MAX,
} from './constants.ts'

export const rolloutSummary = z.lazy(() =>
  z.object({
    /** The newest revision, or 0 if there is none. */
    revision: z.int(),
    /** `blocked`: the next restart would lose something that nobody has accepted. */
    state: z.enum(['rolling', 'blocked', 'stopped', 'done']),
    message: z.string(),
    /** What to do about a rollout that is blocked or stopped. */
    fix: z.string().optional(),
  }),
)
export type RolloutSummary = z.output<typeof rolloutSummary>

const rolloutNode = z.lazy(() =>
  z.object({
    node: nodeId,
    name: nameOfNode,
    /** `silent`: it is connected but does not report, as a node of an earlier release. */
    state: z.enum(['current', 'trying', 'pending', 'failed', 'away', 'silent']),
    /** The values that a local one hides there, or that the node ignores. */
    notes: z.array(z.string()),
  }),
)
export type RolloutNode = z.output<typeof rolloutNode>

const rolloutOptions = () => ({
  trySeconds: wholeNumber(TRY_SECONDS_MIN, TRY_SECONDS_MAX).default(TRY_SECONDS_DEFAULT),
  accept: acceptedLosses(),
})
const place = () => ({ key: z.string().min(1).max(64), on: ruleTerm.optional() })

const change = {
  authority: 'admin',
  where: 'daemon',
  isAudited: true,
  // A value is not audited, because a refused one may be a secret. The history has the others.
  auditedFields: ['key', 'on', 'revision', 'accept'],
  output: z.lazy(() =>
    z.object({ revision: z.int(), isNew: z.boolean(), leftOut: z.array(z.int()) }),
  ),
} as const

export const SETTINGS_COMMANDS = {
  'settings.set': {
    summary: 'Set a value on all nodes, or on some',
    ...change,
    input: z.lazy(() =>
      z.object({ ...place(), value: z.string().max(VALUE_CHARS_MAX), ...rolloutOptions() }),
    ),
  },
  'settings.unset': {
    summary: "Remove a value from the network's settings",
    ...change,
    input: z.lazy(() => z.object({ ...place(), ...rolloutOptions() })),
  },
  'settings.rollback': {
    summary: 'Return to the settings of an earlier revision',
    ...change,
    input: z.lazy(() => z.object({ revision: wholeNumber(0, 2 ** 32 - 1), ...rolloutOptions() })),
  },
  'settings.history': {
    summary: "List the revisions of the network's settings",
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() =>
      z.object({
        revisions: z.array(
          z.object({
            revision: z.int(),
            /** When it was written, in ms since 1970. */
            at: z.number(),
            /** The node that signed it. */
            author: z.object({ node: nodeId, name: nameOfNode }),
            change: z.string(),
            /** The stopped revisions whose changes it does not have. */
            leftOut: z.array(z.int()),
            entries: z.array(
              z.object({
                key: z.string(),
                value: z.unknown().optional(),
                on: z.string().optional(),
              }),
            ),
          }),
        ),
      }),
    ),
  },
  'settings.rollout': {
    summary: 'Show which nodes have the newest settings',
    access: { role: 'read', on: 'network' },
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() => z.object({ rollout: rolloutSummary, nodes: z.array(rolloutNode) })),
  },
} as const satisfies CommandSpecs

/** The client for {@link SETTINGS_COMMANDS}. */
export const runCommand: Client<typeof SETTINGS_COMMANDS> = clientOf(SETTINGS_COMMANDS)
