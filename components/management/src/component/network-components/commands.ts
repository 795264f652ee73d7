import { type CommandSpecs, nothing, type ResultOf, wholeNumber } from '@mycelium/component'
import * as z from 'zod'
import { HOLD_SECONDS_DEFAULT, HOLD_SECONDS_MAX } from './constants.ts'

const version = z.lazy(() => z.object({ name: z.string(), version: z.string(), id: z.string() }))

export const COMPONENT_COMMANDS = {
  'component.add': {
    summary: 'Add a signed component to the network, or replace its version',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: [],
    isStreamed: true,
    input: z.lazy(() =>
      z.object({ holdSeconds: wholeNumber(0, HOLD_SECONDS_MAX).default(HOLD_SECONDS_DEFAULT) }),
    ),
    output: version,
  },
  'component.remove': {
    summary: 'Stop a component on all nodes, and remove its code',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['name'],
    input: z.lazy(() =>
      z.object({
        name: z.string().regex(/^[a-z][a-z0-9-]{0,31}$/, 'must be 1 to 32 of a-z, 0-9 and -'),
      }),
    ),
    output: z.lazy(() => z.object({ name: z.string() })),
  },
  'component.list': {
    summary: "List the network's components, and their state on this node",
    access: { role: 'read', on: 'network' },
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() =>
      z.object({
        components: z.array(
          version.unwrap().extend({
            /** True for a version that `component add` is trying, or was interrupted in trying. */
            isCandidate: z.boolean(),
            state: z.enum(['absent', 'stored', 'running', 'failed']),
            /** Why it has failed on this node. */
            message: z.string().optional(),
          }),
        ),
      }),
    ),
  },
} as const satisfies CommandSpecs

export type Commands = typeof COMPONENT_COMMANDS
export type Listed = ResultOf<Commands['component.list']>['components'][number]
