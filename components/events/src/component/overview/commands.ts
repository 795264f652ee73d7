import { type CommandSpecs, nodeId, nothing } from '@mycelium/component'
import * as z from 'zod'

const listOf = <Shape extends z.ZodRawShape>(shape: Shape) => z.array(z.object(shape)).readonly()

export const OVERVIEW_COMMANDS = {
  'overview.show': {
    summary: 'Show whether all is well, and what to do if not',
    authority: 'read',
    access: { role: 'read', on: 'network' },
    where: 'daemon',
    waitsFor: 'the machines to report their services',
    input: nothing,
    /** An `Overview`. */
    output: z.lazy(() =>
      z.object({
        level: z.enum(['well', 'warning', 'critical']),
        verdict: z.string(),
        observer: z.string(),
        isComplete: z.boolean(),
        services: listOf({
          kind: z.string(),
          name: z.string(),
          state: z.enum(['running', 'unprotected', 'degraded', 'down', 'starting', 'stopped']),
          node: z.string().optional(),
          standbys: z.array(z.string()).readonly().optional(),
          message: z.string(),
          remedy: z.string().optional(),
          risk: z.string().optional(),
          delayed: z.string().optional(),
          slowed: z.string().optional(),
          dependsOn: z.array(z.string()).readonly().optional(),
          mayFail: z.literal(false).optional(),
          details: z.string(),
        }),
        machines: listOf({
          node: nodeId,
          name: z.string(),
          state: z.enum(['up', 'unreachable', 'maintenance']),
          witnessLink: z.enum(['up', 'down', 'unknown']).optional(),
          mayFail: z.boolean().optional(),
          consequences: z.array(z.string()).readonly(),
        }),
        sites: listOf({
          name: z.string(),
          mayFail: z.boolean().optional(),
          consequences: z.array(z.string()).readonly(),
        }).optional(),
        findings: listOf({
          key: z.string(),
          severity: z.enum(['critical', 'warning', 'advice']),
          message: z.string(),
          fix: z.string(),
          isExpected: z.boolean().optional(),
          dependsOn: z.array(z.string()).readonly().optional(),
        }),
      }),
    ),
  },
} as const satisfies CommandSpecs
