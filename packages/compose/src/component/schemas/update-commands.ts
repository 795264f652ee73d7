/** The schemas of the commands that check for updates and schedule them. */
import type { CommandSpecs } from '@mycelium/component'
import { vmName as name } from '@mycelium/lan'
import * as z from 'zod'
import { UPDATED_PARTS } from '../../constants.ts'
import { wantedWindow } from './updates.ts'

const part = z.lazy(() => z.enum(UPDATED_PARTS))
const scheduled = z.lazy(() =>
  z.object({
    /** The window that applies now, in words. It is absent if there is none. */
    window: z.string().optional(),
    /** The services that it updates too, although only others have Watchtower's `enable=true`. */
    unmarked: z.array(z.object({ project: z.string(), services: z.array(z.string()) })).optional(),
  }),
)
const AUDITED = { where: 'daemon', isStreamed: true, isAudited: true } as const

export const UPDATE_COMMANDS = {
  'project.check-updates': {
    ...AUDITED,
    summary: 'Ask whether a project has newer images or a newer system',
    access: { role: 'operate', on: { field: 'name' } },
    authority: 'operate',
    auditedFields: ['name'],
    input: z.lazy(() => z.object({ name, only: part.optional() })),
    output: z.lazy(() =>
      z.object({
        /** The services that have a newer image. */
        images: z.array(z.string()),
        system: z.boolean(),
        /** Whether the newer system has a security update. It is absent if that is not known. */
        isSecurity: z.boolean().optional(),
        /** Why a registry, or Debian, has not answered. */
        failures: z.array(z.string()),
      }),
    ),
  },
  'project.schedule': {
    ...AUDITED,
    summary: 'Set the window in which a project is updated',
    access: { role: 'operate', on: { field: 'name' } },
    authority: 'operate',
    auditedFields: ['name', 'part', 'window'],
    /** With `network`, the project follows the network's window again. */
    input: z.lazy(() =>
      z.object({ name, part, window: z.union([wantedWindow, z.enum(['off', 'network'])]) }),
    ),
    output: scheduled,
  },
  'project.schedule-all': {
    ...AUDITED,
    summary: 'Set the window for all projects that have none of their own',
    access: { role: 'admin', on: 'network' },
    authority: 'admin',
    auditedFields: ['part', 'window'],
    input: z.lazy(() => z.object({ part, window: z.union([wantedWindow, z.literal('off')]) })),
    output: scheduled,
  },
} as const satisfies CommandSpecs
