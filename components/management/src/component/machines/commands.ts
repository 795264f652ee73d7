import { type CommandSpecs, nameOfNode, nodeId, nothing } from '@mycelium/component'
import * as z from 'zod'

const lines = z.lazy(() => z.array(z.string()))
/** The names of accepted losses. */
const accept = z.lazy(() =>
  z
    .array(z.string().regex(/^[a-z]{1,32}$/, 'must be the name of a loss, such as standby'))
    .max(16)
    .default([]),
)
export const loss = z.lazy(() =>
  z.object({
    name: z.string(),
    message: z.string(),
    fix: z.string().optional(),
    isBrief: z.boolean().optional(),
  }),
)
const time = z.lazy(() =>
  z.string().regex(/^(?:[01]\d|2[0-3]):[0-5]\d$/, 'must be a time of day, such as 03:00'),
)
const window = z.lazy(() => z.object({ from: time, to: time, timeZone: z.string().max(64) }))
/** With `isPlan`, a command changes nothing. Otherwise it refuses a loss that is not accepted. */
const isPlan = z.lazy(() => z.boolean().default(false))

/** What each machine's departure loses, and what has to happen before it. */
const plan = z.lazy(() =>
  z.object({
    machines: z.array(
      z.object({ node: nodeId, name: nameOfNode, losses: z.array(loss), steps: lines }),
    ),
  }),
)
export type Plan = z.output<typeof plan>

const overview = z.lazy(() =>
  z.object({
    turn: z.object({ node: nodeId, name: nameOfNode, purpose: z.string() }).optional(),
    drains: z.array(
      z.object({
        node: nodeId,
        name: nameOfNode,
        purpose: z.enum(['drain', 'reboot', 'shutdown']),
        phase: z.enum(['draining', 'drained', 'resuming']),
        isForGood: z.boolean(),
        waits: lines,
      }),
    ),
    /** The machines that are still to reboot, and why the first does not begin. */
    queue: z.array(nodeId),
    rebootWaits: lines,
    window: window.optional(),
  }),
)
export type Overview = z.output<typeof overview>

/** The time of a shutdown of the whole network, in seconds. */
export const SHUTDOWN_SECONDS = { min: 30, usual: 120, max: 900 } as const

/** The nodes whose daemons a shutdown has stopped, and what has not ended cleanly. */
export const shutdownReport = z.lazy(() => z.object({ stopped: z.array(nodeId), problems: lines }))
export type ShutdownReport = z.output<typeof shutdownReport>

const CHANGE = { authority: 'admin', where: 'daemon', isAudited: true, silenceMs: 120_000 } as const

/**
 * The commands that drain, reboot and shut down machines. Drains and reboots return once the work
 * is recorded.
 */
export const MACHINE_COMMANDS = {
  'machines.show': {
    summary: 'Show which machines are drained, and what their drains wait for',
    access: { role: 'read', on: 'network' },
    authority: 'read',
    where: 'daemon',
    silenceMs: 60_000,
    input: nothing,
    output: overview,
  },
  'machines.losses': {
    summary: 'List what the network loses if a node is removed now',
    access: { role: 'read', on: 'network' },
    authority: 'read',
    where: 'daemon',
    input: z.lazy(() => z.object({ node: nodeId })),
    output: z.lazy(() => z.object({ losses: z.array(loss) })),
  },
  'machines.drain': {
    ...CHANGE,
    summary: 'Move all work off a machine, to switch it off',
    access: { role: 'admin', on: 'network' },
    auditedFields: ['node', 'isForGood', 'accept', 'isPlan'],
    input: z.lazy(() =>
      z.object({ node: nodeId, isForGood: z.boolean().default(false), accept, isPlan }),
    ),
    output: plan,
  },
  'machines.resume': {
    ...CHANGE,
    summary: 'Put a drained machine back into service',
    access: { role: 'admin', on: 'network' },
    auditedFields: ['node', 'force'],
    /** `force` ends the drain at once, and brings nothing back. */
    input: z.lazy(() => z.object({ node: nodeId, force: z.boolean().default(false) })),
    output: z.lazy(() => z.object({ node: nodeId, name: nameOfNode })),
  },
  'machines.reboot': {
    ...CHANGE,
    summary: 'Drain and reboot machines, one at a time',
    access: { role: 'admin', on: 'network' },
    auditedFields: ['node', 'window', 'accept', 'isPlan'],
    /**
     * Without `node`, it concerns all full and light nodes. With `window`, each reboots in that
     * time of day whenever its system asks for it.
     */
    input: z.lazy(() =>
      z.object({ node: nodeId.optional(), window: window.optional(), accept, isPlan }),
    ),
    output: plan,
  },
  'machines.cancel-reboots': {
    ...CHANGE,
    auditedFields: [],
    summary: 'Forget the reboots that have not begun, and the time for needed ones',
    access: { role: 'admin', on: 'network' },
    input: nothing,
    output: nothing,
  },
  'machines.shutdown': {
    ...CHANGE,
    summary: 'Stop all guests and daemons, as before a power cut',
    access: { role: 'admin', on: 'network' },
    auditedFields: ['seconds'],
    waitsFor: 'the guests and the machines to stop',
    silenceMs: (SHUTDOWN_SECONDS.max + 30) * 1_000,
    /** It returns within `seconds`, and goes on if its caller leaves. */
    input: z.lazy(() => {
      const { min, max, usual } = SHUTDOWN_SECONDS
      return z.object({ seconds: z.int().min(min).max(max).default(usual) })
    }),
    output: shutdownReport,
  },
  'machines.resume-all': {
    ...CHANGE,
    summary: 'Start the daemons and guests again after a shutdown',
    access: { role: 'admin', on: 'network' },
    auditedFields: [],
    /** A node that is shut down starts its daemon, and fails the command until that runs. */
    input: nothing,
    output: nothing,
  },
} as const satisfies CommandSpecs
