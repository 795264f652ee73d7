import {
  type Client,
  clientOf,
  type CommandSpecs,
  nameOfNode,
  nodeId,
  nothing,
  wholeNumber,
} from '@mycelium/component'
import * as z from 'zod'
import { acceptedLosses } from '../roll/commands.ts'
import { HOLD_SECONDS_MAX, TRY_SECONDS_MAX, TRY_SECONDS_MIN } from './constants.ts'

export const upgradeSummary = z.lazy(() =>
  z.object({
    /** It rises with each upgrade, undo and resume, and is 0 before the first. */
    target: z.int(),
    /** The release that the nodes are to run. Without it, each runs its installed program. */
    id: z.string().optional(),
    version: z.string().optional(),
    /** `blocked`: a machine refuses the release, or a restart would lose something. */
    state: z.enum(['rolling', 'paused', 'blocked', 'stopped', 'done']),
    message: z.string(),
    /** What to do about an upgrade that does not go on by itself. */
    fix: z.string().optional(),
    canUndo: z.boolean(),
  }),
)
export type UpgradeSummary = z.output<typeof upgradeSummary>

const upgradeNode = z.lazy(() =>
  z.object({
    node: nodeId,
    name: nameOfNode,
    /** The version that its daemon has last said that it runs. */
    version: z.string().optional(),
    /** `silent`: it is connected but does not report, as a node of an earlier release. */
    state: z.enum([
      'current',
      'trying',
      'pending',
      'refusing',
      'failed',
      'skipped',
      'away',
      'silent',
    ]),
  }),
)
export type UpgradeNode = z.output<typeof upgradeNode>

const upgradeStatus = z.lazy(() =>
  z.object({
    upgrade: upgradeSummary,
    nodes: z.array(upgradeNode),
    /** A sentence for each process of a former release that stays. */
    left: z.array(z.string()),
    trySeconds: z.int(),
    holdSeconds: z.int(),
  }),
)
export type UpgradeStatus = z.output<typeof upgradeStatus>

const rollOptions = z.lazy(() =>
  z.object({
    trySeconds: wholeNumber(TRY_SECONDS_MIN, TRY_SECONDS_MAX).optional(),
    holdSeconds: wholeNumber(1, HOLD_SECONDS_MAX).optional(),
    accept: acceptedLosses(),
  }),
)
export type RollOptions = z.output<typeof rollOptions>

const changed = z.lazy(() =>
  z.object({
    target: z.int(),
    version: z.string().optional(),
    /** The proposal that other full nodes have to approve first. */
    proposal: z.string().optional(),
  }),
)
export type Changed = z.output<typeof changed>

const change = {
  authority: 'admin',
  where: 'daemon',
  isAudited: true,
  auditedFields: ['node', 'accept'],
  output: changed,
} as const

export const UPGRADE_COMMANDS = {
  'upgrades.apply': {
    summary: 'Bring all machines to the release in a file (the default)',
    ...change,
    // The daemon sends one message. The caller then sends the file as bytes, and one message.
    isStreamed: true,
    input: rollOptions,
  },
  'upgrades.status': {
    summary: 'Show which release each node runs',
    access: { role: 'read', on: 'network' },
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: upgradeStatus,
  },
  'upgrades.pause': { summary: 'Let no further machine restart', ...change, input: nothing },
  'upgrades.resume': {
    summary: 'Continue a paused, blocked or stopped upgrade',
    ...change,
    input: rollOptions,
  },
  'upgrades.skip': {
    summary: 'Continue without a machine',
    ...change,
    input: z.lazy(() => z.object({ node: nodeId })),
  },
  'upgrades.undo': { summary: 'Return to the former release', ...change, input: rollOptions },
  'upgrades.renew': {
    summary: 'Replace the processes of guests that run replaced files or a former release',
    ...change,
    input: z.lazy(() => z.object({ accept: acceptedLosses() })),
  },
  'upgrades.finish': {
    summary: 'Give up the way back to the former release',
    ...change,
    input: nothing,
  },
} as const satisfies CommandSpecs

/** The client for {@link UPGRADE_COMMANDS}. */
export const runCommand: Client<typeof UPGRADE_COMMANDS> = clientOf(UPGRADE_COMMANDS)
