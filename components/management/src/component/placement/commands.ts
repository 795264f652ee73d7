/** The schemas of the commands behind `capacity` and `rebalance`. */
import { type CommandSpecs, nameOfNode, nodeId, nothing } from '@mycelium/component'
import * as z from 'zod'

/** The timeout of commands that ask many nodes, some of which may not answer. */
const SURVEY_MS = 120_000
/** The timeout of a move, which may copy terabytes. */
const WEEK_MS = 7 * 86_400_000

/** The fields of a `Move`. */
const move = () => ({
  kind: z.string().max(64),
  name: z.string().max(64),
  from: nodeId,
  to: nodeId,
})

const outcome = () => ({
  /** True if everything goes on, even if with less protection. */
  isSurvived: z.boolean(),
  /** Each is a `Shortfall`. The list is empty if the others can carry all the work. */
  shortfalls: z.array(
    z.object({
      severity: z.enum(['blocked', 'stopped', 'weakened']),
      message: z.string(),
      missing: z.object({ resource: z.enum(['memory', 'disk']), bytes: z.int() }).optional(),
    }),
  ),
})

export const PLACEMENT_COMMANDS = {
  'placement.capacity': {
    summary: "Show whether the others could carry each machine's work",
    access: { role: 'read', on: 'network' },
    authority: 'read',
    where: 'daemon',
    waitsFor: 'the machines to report their free space',
    silenceMs: SURVEY_MS,
    input: z.object({ withUsage: z.boolean().optional() }),
    output: z.lazy(() =>
      z.object({
        machines: z.array(z.object({ node: nodeId, name: nameOfNode, ...outcome() })),
        zones: z.array(z.object({ zone: z.string(), nodes: z.array(nodeId), ...outcome() })),
        /** The sites that have a machine in service. It is absent in a network with one site. */
        sites: z
          .array(z.object({ site: z.string(), nodes: z.array(nodeId), ...outcome() }))
          .optional(),
        /** The members that are unreachable now. They count as lost in every case. */
        unreachable: z.array(nodeId),
        /** The drained members, which also count as lost. */
        drained: z.array(nodeId),
        /** Those of them that are still on, with what their failure would cost now. */
        leaving: z.array(z.object({ node: nodeId, ...outcome() })).optional(),
        /** With `withUsage`: a `MachineUsage` for each machine that hosts guests. */
        usage: z
          .array(
            z.object({
              node: nodeId,
              memoryMebibytes: z.int(),
              reservedMebibytes: z.int(),
              usedMebibytes: z.int().optional(),
              othersMebibytes: z.int().optional(),
              freeMebibytes: z.int().optional(),
              cpuPercent: z.int().optional(),
              isShort: z.boolean().optional(),
            }),
          )
          .optional(),
        /** All of this, as sentences. */
        lines: z.array(z.string()),
      }),
    ),
  },
  'placement.plan': {
    summary: 'Plan the moves that apply the rules, or that relieve busy machines',
    access: { role: 'read', on: 'network' },
    authority: 'read',
    where: 'daemon',
    waitsFor: 'the machines to report their free space',
    silenceMs: SURVEY_MS,
    input: z.object({ byLoad: z.boolean().optional() }),
    output: z.lazy(() =>
      z.object({
        /** Echoes the input, which earlier releases ignore. */
        byLoad: z.boolean().optional(),
        moves: z.array(z.object({ ...move(), message: z.string() })),
        /** What should move but cannot, as sentences. */
        obstacles: z.array(z.string()),
      }),
    ),
  },
  'placement.move': {
    summary: 'Make one move of such a plan',
    access: { role: 'operate', on: 'network' },
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['kind', 'name', 'from', 'to'],
    silenceMs: WEEK_MS,
    input: z.lazy(() => z.object(move())),
    output: nothing,
  },
} as const satisfies CommandSpecs
