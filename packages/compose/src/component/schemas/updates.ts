/** What the records of projects and of the network store about updates. */
import * as z from 'zod'
import { DAYS, OUTCOMES, STEPS } from '../../constants.ts'

const texts = z.lazy(() => z.array(z.string()).readonly())
const time = z.lazy(() =>
  z.string().regex(/^(?:[01]\d|2[0-3]):[0-5]\d$/, 'must be a time of day, such as 03:00'),
)

/** An `UpdateWindow` as a caller gives it. */
export const wantedWindow = z.lazy(() =>
  z.object({ from: time, to: time, timeZone: z.string().max(64), day: z.enum(DAYS).optional() }),
)

export const schedule = z.lazy(() => {
  const window = wantedWindow.unwrap().extend({ since: z.number() })
  const choice = z.union([window, z.literal('off')]).optional()
  return z.object({ images: choice, system: choice })
})

/** The system of a guest, as a candidate or as the version before it. */
export const storedSystem = z.lazy(() =>
  z.object({
    ...{ name: z.string(), digest: z.string() },
    ...{ checkedAt: z.int().optional(), packages: z.string().optional() },
  }),
)

/** A `GuardedChange`. */
export const guardedChange = z.lazy(() =>
  z.looseObject({
    id: z.string(),
    candidate: z.object({
      ...{ kind: z.string(), label: z.string(), keys: texts },
      details: z.unknown().optional(),
      notAfter: z.number().optional(),
    }),
    begunAt: z.number(),
    step: z.enum(STEPS),
    starts: z.int(),
    failures: z.int(),
    baseline: z
      .object({
        snapshot: z.object({ name: z.string(), time: z.number() }),
        ...{ former: z.unknown(), running: texts },
        ...{ mayDropData: z.boolean(), monitorMs: z.number() },
      })
      .optional(),
    causes: texts,
    isUntouched: z.boolean().optional(),
    undoneBy: z.enum(['return', 'roll-back']).optional(),
    outcome: z.enum(OUTCOMES).optional(),
    /** As in `Underway`. */
    waiterCount: z.int().optional(),
  }),
)

export const projectUpdates = z.lazy(() => {
  const attempt = z.object({ at: z.number(), until: z.number(), obstacle: z.string().optional() })
  return z.looseObject({
    schedule: schedule.optional(),
    attempts: z.object({ images: attempt.optional(), system: attempt.optional() }).optional(),
    /** The last check of its images. It names only services, since all members can read it. */
    check: z
      .looseObject({
        at: z.number(),
        newer: texts.optional(),
        /** Those of `newer` that a label excludes, and those whose newer image has failed. */
        excluded: texts.optional(),
        failed: texts.optional(),
        /** The services whose registry has not answered. */
        unknown: texts.optional(),
      })
      .optional(),
    last: z
      .object({
        ...{ id: z.string(), kind: z.string(), label: z.string(), keys: texts },
        ...{ outcome: z.enum(OUTCOMES), at: z.number() },
        ...{ message: z.string(), fix: z.string().optional() },
      })
      .optional(),
    rejected: texts.optional(),
  })
})

export type ProjectUpdates = z.output<typeof projectUpdates>
export type ImagesCheck = NonNullable<ProjectUpdates['check']>
