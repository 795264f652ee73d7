import { type CommandSpecs, nodeId, wholeNumber } from '@mycelium/component'
import * as z from 'zod'
import { EVENTS_LISTED_MAX, LABEL_CHARS_MAX, MESSAGE_CHARS_MAX } from '../../constants.ts'

/** The latest time of an event, whose year still has four digits. */
const UNIX_MS_MAX = 2.5e14

/** The most steps of one event. */
const STEPS_MAX = 16

const label = () => z.string().max(LABEL_CHARS_MAX)
const unixMs = () => z.int().min(0).max(UNIX_MS_MAX)

/** A `NetworkEvent`. */
export const networkEvent = z.lazy(() =>
  z.object({
    id: label(),
    at: unixMs(),
    node: nodeId,
    type: label(),
    subject: label(),
    message: z.string().max(MESSAGE_CHARS_MAX),
    isTrouble: z.boolean().optional(),
    occurrence: label().optional(),
    waitedMs: z.number().min(0).optional(),
    stepsMs: z
      .record(label(), z.number())
      .refine((steps) => Object.keys(steps).length <= STEPS_MAX)
      .exactOptional(),
  }),
)

/** Selects the newest `limit` events from `since` until just before `before`, in ms since 1970. */
export const eventRange = () => ({
  since: unixMs().default(0),
  before: unixMs().default(UNIX_MS_MAX),
  limit: wholeNumber(1, EVENTS_LISTED_MAX).default(50),
  /** Selects only the events of this type. */
  type: label().optional(),
})

export const HISTORY_COMMANDS = {
  'events.list': {
    summary: 'Show what has happened in the network',
    authority: 'read',
    access: { role: 'read', on: 'network' },
    where: 'daemon',
    waitsFor: 'the full nodes to send their history',
    /** `subject` is the name of a service or a machine. */
    input: z.lazy(() => z.object({ ...eventRange(), subject: label().optional() })),
    output: z.lazy(() =>
      z.object({
        /** The oldest first. */
        events: z.array(networkEvent),
        /** The full nodes whose history could not be read. */
        unread: z.array(nodeId),
      }),
    ),
  },
} as const satisfies CommandSpecs
