import { type CommandSpecs, nodeId, nodeLabel, nothing } from '@mycelium/component'
import * as z from 'zod'
import { DELIVERY_MS_MAX } from '../../constants.ts'

export const ALERT_KINDS = ['webhook', 'ntfy', 'mail'] as const

const mailAddress = () =>
  z
    .string()
    .max(254)
    .regex(/^[^\s@<>,;:"()]+@[^\s@<>,;:"()]+$/, 'is not a mail address')

/** Where and how messages are delivered. All of it is secret, because a URL often is a key. */
export const target = z.lazy(() =>
  z.object({
    kind: z.enum([...ALERT_KINDS, 'heartbeat']),
    url: z.string().max(2_048),
    login: z.object({ user: z.string().max(256), password: z.string().max(1_024) }).optional(),
    /** A bearer token, for HTTP. */
    token: z
      .string()
      .regex(/^[!-~]{1,4096}$/, 'must be at most 4096 printable ASCII characters')
      .optional(),
    to: z.array(mailAddress()).max(16).optional(),
    from: mailAddress().optional(),
  }),
)
export type Target = z.output<typeof target>

/** These work only on the local socket, because a receiver can be any address that nodes reach. */
const change = {
  authority: 'admin',
  where: 'daemon',
  isAudited: true,
  auditedFields: ['name'],
} as const
const delivering = { waitsFor: 'the receiver', silenceMs: 3 * DELIVERY_MS_MAX } as const

export const ALERT_COMMANDS = {
  'alerts.add': {
    summary: 'Add a receiver of alerts, if it accepts a test message',
    ...change,
    ...delivering,
    input: z.lazy(() => z.object({ name: nodeLabel, target })),
    output: nothing,
  },
  'alerts.list': {
    summary: 'List the receivers, and the alerts that are not over',
    authority: 'read',
    access: { role: 'read', on: 'network' },
    where: 'daemon',
    input: nothing,
    output: z.lazy(() =>
      z.object({
        /** `host` is the only part of a URL that is shown. `open` has the titles of alerts. */
        receivers: z.array(
          z.object({
            name: z.string(),
            kind: z.string(),
            host: z.string(),
            open: z.array(z.string()),
          }),
        ),
        /** The node that sends alerts now. */
        sender: nodeId.optional(),
      }),
    ),
  },
  'alerts.test': {
    summary: 'Send a test message from this node',
    ...change,
    ...delivering,
    input: z.lazy(() => z.object({ name: nodeLabel.optional() })),
    output: z.lazy(() =>
      z.object({
        results: z.array(z.object({ name: z.string(), failure: z.string().optional() })),
      }),
    ),
  },
  'alerts.remove': {
    summary: 'Remove a receiver or the heartbeat',
    ...change,
    input: z.lazy(() => z.object({ name: nodeLabel })),
    output: nothing,
  },
} as const satisfies CommandSpecs
